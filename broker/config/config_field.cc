#include "broker/config/config_field.h"

#include "broker/config/broker_config.h"
#include "broker/log/log_config.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

void convert(const std::string& text, int32_t& value) { value = number_in<int32_t>(text).value_or(0); }
void convert(const std::string& text, int64_t& value) { value = number_in(text).value_or(0); }
void convert(const std::string& text, bool& value) { value = text == "true"; }
void convert(const std::string& text, double& value) { value = std::stod(text); }
void convert(const std::string& text, std::string& value) { value = text; }
void convert(const std::string& text, std::optional<std::string>& value) { value = text; }
void convert(const std::string& text, std::optional<int32_t>& value) { value = number_in<int32_t>(text); }

template <class Config>
void set(Config& config, const ConfigField& field, const std::string& text) {
  std::visit(
      [&](auto member) {
        if constexpr (std::is_invocable_v<decltype(member), Config&>) convert(text, config.*member);
      },
      field);
}

}  // namespace

void set_field(BrokerConfig& config, const ConfigField& field, const std::string& text) { set(config, field, text); }
void set_field(LogConfig& config, const ConfigField& field, const std::string& text) { set(config, field, text); }

}  // namespace quokka
