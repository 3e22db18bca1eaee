#include "protocol/objects/s3/xml_element.h"

#include <algorithm>
#include <pugixml.hpp>
#include <utility>

#include "protocol/base/hex_text.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr int kXmlDepthMax = 16;
constexpr int kXmlTagsMax = 100'000;

// pugixml keeps a malformed character reference as text, and ends the text at &#0;. Either would
// turn one key of a listing into another.
bool has_valid_references(std::string_view rest) {
  for (size_t at = rest.find("&#"); at != std::string_view::npos; at = rest.find("&#")) {
    const bool is_hex = rest.substr(at).starts_with("&#x");
    rest.remove_prefix(at + (is_hex ? 3 : 2));
    const std::string_view digits = rest.substr(0, rest.find(';'));
    const auto point = is_hex ? hex_number_in(digits) : number_in<uint32_t>(digits);
    if (!point || *point == 0 || *point > 0x10ffff) return false;
  }
  return true;
}

// Copies the text and the elements below `node`. Returns false if they are nested too deeply.
bool copy_xml_content(pugi::xml_node node, int depth, XmlElement& into) {
  for (const pugi::xml_node child : node.children()) {
    if (child.type() != pugi::node_element) {
      into.text += child.value();
      continue;
    }
    into.children.push_back({child.name(), "", {}});
    if (depth == kXmlDepthMax || !copy_xml_content(child, depth + 1, into.children.back()))
      return false;
  }
  return true;
}

}  // namespace

const XmlElement& XmlElement::operator[](std::string_view child) const {
  static const XmlElement absent;
  for (const XmlElement& each : children) {
    if (each.name == child) return each;
  }
  return absent;
}

XmlElement parse_xml(std::string_view document) {
  if (std::ranges::count(document, '<') > kXmlTagsMax || !has_valid_references(document)) return {};
  // pugixml does not recurse, and skips a DOCTYPE without expanding its entities. It would also
  // skip text outside of the root, unless it parses a fragment.
  constexpr unsigned kOptions =
      pugi::parse_cdata | pugi::parse_escapes | pugi::parse_ws_pcdata | pugi::parse_fragment;
  pugi::xml_document tree;
  XmlElement top;
  if (!tree.load_buffer(document.data(), document.size(), kOptions, pugi::encoding_utf8) ||
      !copy_xml_content(tree, 0, top) || top.children.size() != 1 ||
      top.text.find_first_not_of(" \t\r\n") != std::string::npos)
    return {};
  return std::move(top.children.front());
}

std::string xml_leaf(std::string_view name, std::string_view text) {
  constexpr std::string_view kMarks = "<>&\"'";
  constexpr std::string_view kEntities[] = {"&lt;", "&gt;", "&amp;", "&quot;", "&apos;"};
  std::string leaf = "<" + std::string(name) + ">";
  for (const char& c : text) {
    const size_t mark = kMarks.find(c);
    leaf += mark == std::string_view::npos ? std::string_view(&c, 1) : kEntities[mark];
  }
  return leaf + "</" + std::string(name) + ">";
}

}  // namespace quokka
