#include "tools/cli/json_codec.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cctype>
#include <string>
#include <utility>

#include "protocol/base/text_encoding.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

boost::json::string json_text(std::string_view text) {
  return boost::json::string(readable_utf8(text));
}

// Converts transactional_id to transactionalId.
std::string name_in_json(const char* name) {
  std::string text;
  for (const char* at = name; *at != '\0'; ++at)
    text += *at == '_' && at[1] != '\0' ? static_cast<char>(std::toupper(*++at)) : *at;
  return text;
}

class JsonCodec final : public Codec {
 public:
  JsonCodec(const MessageSchema& schema, int16_t version) : Codec(schema, version) {}

  boost::json::value json_of(void* object, const ElementType& type);

  void field(bool& v, Name name, Versions present, Versions nullable) override;
  void field(int8_t& v, Name name, Versions present, Versions nullable) override;
  void field(int16_t& v, Name name, Versions present, Versions nullable) override;
  void field(int32_t& v, Name name, Versions present, Versions nullable) override;
  void field(int64_t& v, Name name, Versions present, Versions nullable) override;
  void field(double& v, Name name, Versions present, Versions nullable) override;
  void field(Uuid& v, Name name, Versions present, Versions nullable) override;
  void field(ErrorCode& v, Name name, Versions present, Versions nullable) override;
  void field(std::string_view& v, Name name, Versions present, Versions nullable) override;
  void field(std::optional<std::string_view>& v, Name name, Versions present,
             Versions nullable) override;
  void field(Bytes& v, Name name, Versions present, Versions nullable) override;
  void field(std::optional<Bytes>& v, Name name, Versions present, Versions nullable) override;
  void field(Records& v, Name name, Versions present, Versions nullable) override;
  void inflexible_text(std::optional<std::string_view>& v, Name name, Versions present) override {
    field(v, name, present, always());
  }

 private:
  bool array(Elements& elements, const ElementType& type, Name name, Versions present,
             Versions nullable, bool is_default) override;
  void structure(void* object, const ElementType& type, Name name, Versions present) override;
  bool presence(bool& there, Name name, Versions present, Versions nullable) override;
  bool begin_tag(int number, Name name, Versions present, bool is_default) override;
  void end_tag() override {}

  // Sets a field of the object that is being built. Array elements other than structs have no name.
  void put(Name name, Versions present, boost::json::value value);

  boost::json::object fields_;
  boost::json::value element_;
};

boost::json::value JsonCodec::json_of(void* object, const ElementType& type) {
  const Object outer = std::exchange(
      object_, {static_cast<const char*>(object), static_cast<const char*>(type.defaults)});
  boost::json::object outer_fields = std::exchange(fields_, {});
  type.visit(*this, object);
  object_ = outer;
  boost::json::object fields = std::exchange(fields_, std::move(outer_fields));
  return type.is_struct ? boost::json::value(std::move(fields)) : std::exchange(element_, nullptr);
}

void JsonCodec::put(Name name, Versions present, boost::json::value value) {
  if (!present.contains(version_)) return;
  if (*name == '\0')
    element_ = std::move(value);
  else
    fields_[name_in_json(name)] = std::move(value);
}

void JsonCodec::field(bool& v, Name name, Versions present, Versions) { put(name, present, v); }
void JsonCodec::field(int8_t& v, Name name, Versions present, Versions) { put(name, present, v); }
void JsonCodec::field(int16_t& v, Name name, Versions present, Versions) { put(name, present, v); }
void JsonCodec::field(int32_t& v, Name name, Versions present, Versions) { put(name, present, v); }
void JsonCodec::field(int64_t& v, Name name, Versions present, Versions) { put(name, present, v); }
void JsonCodec::field(double& v, Name name, Versions present, Versions) { put(name, present, v); }
void JsonCodec::field(Uuid& v, Name name, Versions present, Versions) {
  put(name, present, json_text(v.str()));
}
void JsonCodec::field(ErrorCode& v, Name name, Versions present, Versions) {
  put(name, present, static_cast<int16_t>(v));
}
void JsonCodec::field(std::string_view& v, Name name, Versions present, Versions) {
  put(name, present, json_text(v));
}
void JsonCodec::field(std::optional<std::string_view>& v, Name name, Versions present, Versions) {
  put(name, present, v ? boost::json::value(json_text(*v)) : nullptr);
}
void JsonCodec::field(Bytes& v, Name name, Versions present, Versions) {
  put(name, present, json_text(to_base64(v)));
}
void JsonCodec::field(std::optional<Bytes>& v, Name name, Versions present, Versions) {
  put(name, present, v ? boost::json::value(json_text(to_base64(*v))) : nullptr);
}
void JsonCodec::field(Records& v, Name name, Versions present, Versions nullable) {
  field(v.bytes, name, present, nullable);
}

bool JsonCodec::array(Elements& elements, const ElementType& type, Name name, Versions present,
                      Versions, bool) {
  boost::json::array all;
  for (size_t i = 0; i < elements.count; ++i)
    all.push_back(json_of(static_cast<uint8_t*>(elements.first) + i * type.size, type));
  put(name, present, elements.there ? boost::json::value(std::move(all)) : nullptr);
  return false;
}

void JsonCodec::structure(void* object, const ElementType& type, Name name, Versions present) {
  put(name, present, json_of(object, type));
}

bool JsonCodec::presence(bool& there, Name name, Versions present, Versions) {
  if (!there) put(name, present, nullptr);
  return there;
}

bool JsonCodec::begin_tag(int, Name, Versions present, bool is_default) {
  return present.contains(version_) && !is_default;
}

}  // namespace

boost::json::value json_of_object(void* message, const ElementType& type,
                                  const MessageSchema& schema, int16_t version) {
  return JsonCodec(schema, version).json_of(message, type);
}

}  // namespace quokka
