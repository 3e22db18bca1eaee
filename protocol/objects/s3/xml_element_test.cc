#include "protocol/objects/s3/xml_element.h"

#include <gtest/gtest.h>

namespace quokka::test {
namespace {

TEST(XmlElement, KeepsBlanksAndDecodesEntities) {
  const XmlElement root = parse_xml(" \n<?xml version=\"1.0\"?> <a xmlns=\"x\"><e/><q>&#34;</q>" +
                                    xml_leaf("b", " <1>  & ") + "</a>");
  EXPECT_EQ(root.children.size(), 3u);
  EXPECT_EQ(root["q"].text, "\"");
  EXPECT_EQ(root["b"].text, " <1>  & ");
  EXPECT_EQ(root["c"]["d"].name, "");
}

TEST(XmlElement, RejectsEveryTruncatedDocument) {
  const std::string whole = "<?xml version=\"1.0\"?><a x='1'><b>&amp;</b><![CDATA[c]]></a>";
  EXPECT_EQ(parse_xml(whole).name, "a");
  for (size_t size = 0; size < whole.size(); ++size)
    EXPECT_EQ(parse_xml(whole.substr(0, size)).name, "") << size;
}

TEST(XmlElement, RejectsMalformedDocuments) {
  for (const char* document : {"<a/><b/>", "x<a/>", "<a/>x", "<a></b>", "<a>k&#0;ey</a>",
                               "<a>&#12</a>", "<a>&#x110000;</a>", "<a>&#4294967296;</a>"})
    EXPECT_EQ(parse_xml(document).name, "") << document;
}

TEST(XmlElement, DoesNotExpandDeclaredEntities) {
  EXPECT_EQ(parse_xml("<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;\r\n</a>").text, "&e;\r\n");
}

TEST(XmlElement, LimitsTheDepthOfWellFormedDocuments) {
  std::string document;
  for (int depth = 1; depth <= 17; ++depth) {
    document = "<a>" + document + "</a>";
    EXPECT_EQ(parse_xml(document).name, depth <= 16 ? "a" : "") << depth;
  }
}

TEST(XmlElement, DeepNestingDoesNotOverflowTheStack) {
  for (const char* level : {"<a>", "<a b='/>'>", "<a><!--></a>-->"}) {
    std::string document;
    for (int depth = 0; depth < 90'000; ++depth) document += level;
    EXPECT_EQ(parse_xml(document).name, "");
  }
}

}  // namespace
}  // namespace quokka::test
