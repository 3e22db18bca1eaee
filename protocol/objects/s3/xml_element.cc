#include "protocol/objects/s3/xml_element.h"

#include <algorithm>
#include <boost/property_tree/ptree.hpp>
#include <boost/property_tree/xml_parser.hpp>
#include <sstream>

namespace quokka {
namespace {

constexpr int kXmlDepthMax = 16;
constexpr int kXmlTagsMax = 100'000;
constexpr int kXmlOpaqueTagsMax = 32;

// The parser recurses without a limit, so deep nesting would overflow the stack. An attribute or a
// comment can contain false end tags, but each hides at most kXmlDepthMax levels from this count.
bool is_within_xml_limits(std::string_view rest) {
  int depth = 0, tags = 0, opaque_tags = 0;
  for (size_t begin = rest.find('<'); begin != std::string_view::npos; begin = rest.find('<')) {
    rest.remove_prefix(begin + 1);
    const std::string_view tag = rest.substr(0, rest.find('>'));
    rest.remove_prefix(tag.size());
    if (tag.find_first_of("\"'!?") != std::string_view::npos) ++opaque_tags;
    if (tag.starts_with('/'))
      depth = std::max(depth - 1, 0);
    else if (!tag.ends_with('/'))
      ++depth;
    if (depth > kXmlDepthMax || ++tags > kXmlTagsMax || opaque_tags > kXmlOpaqueTagsMax)
      return false;
  }
  return true;
}

XmlElement element_of(const boost::property_tree::ptree::value_type& node) {
  XmlElement element{node.first, node.second.data(), {}};
  for (const auto& child : node.second) {
    if (child.first != "<xmlattr>") element.children.push_back(element_of(child));
  }
  return element;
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
  if (document.empty() || !is_within_xml_limits(document)) return {};
  std::istringstream input{std::string(document)};
  boost::property_tree::ptree tree;
  try {
    boost::property_tree::read_xml(input, tree, boost::property_tree::xml_parser::no_comments);
  } catch (const boost::property_tree::xml_parser_error&) {
    return {};
  }
  return tree.size() == 1 ? element_of(tree.front()) : XmlElement();
}

std::string xml_leaf(std::string_view name, std::string_view text) {
  const std::string tag(name);
  return "<" + tag + ">" +
         boost::property_tree::xml_parser::encode_char_entities(std::string(text)) + "</" + tag +
         ">";
}

}  // namespace quokka
