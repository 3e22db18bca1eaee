#include "coord/view/eligibility.h"

namespace quokka {

std::string describe_logs(const std::vector<ReportedLog>& logs) {
  std::string text;
  for (const ReportedLog& log : logs) {
    const std::string broker = std::to_string(log.broker.value);
    if (!text.empty()) text += " ";
    if (log.end.value < 0) {
      text += "Broker " + broker + " does not report its log end offset.";
      continue;
    }
    text += "The log of broker " + broker + " ends at offset " + std::to_string(log.end.value);
    if (log.last_epoch.value >= 0)
      text += " in leader epoch " + std::to_string(log.last_epoch.value);
    if (log.integrity == LogIntegrity::unverified) text += ", and may have lost its tail";
    if (log.integrity == LogIntegrity::recreated) text += ", after it was created again empty";
    text += ".";
    if (!log.is_mismatched) continue;
    const std::string winner = "broker " + std::to_string(logs.front().broker.value);
    text += log.differs_at.value < 0
                ? " Its records could not be matched with those of " + winner + "."
                : " Its record at offset " + std::to_string(log.differs_at.value) +
                      " differs from that of " + winner + ".";
  }
  return text;
}

}  // namespace quokka
