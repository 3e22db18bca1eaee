// The XML documents of S3 and STS, parsed with pugixml.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace quokka {

// An element without its attributes. An absent element has an empty name.
struct XmlElement {
  std::string name;
  std::string text;
  std::vector<XmlElement> children;

  // The first child of that name, or an absent element.
  const XmlElement& operator[](std::string_view child) const;
};

// Accepts any bytes. Returns the root, or an absent element if the document is malformed.
XmlElement parse_xml(std::string_view document);

// Returns <name>text</name>, with the text escaped.
std::string xml_leaf(std::string_view name, std::string_view text);

}  // namespace quokka
