#include "model/log_messages.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "model/json_fields.hpp"
#include "model/text.hpp"

namespace matriarch::model {
namespace {

// In English, then as PostgreSQL's message catalogues translate them.
constexpr std::array<std::string_view, 12> kLogLabels{
    "PANIC|PANIK|PANIKA|PANICO|PÂNICO|KRİTİK|ПАНИКА|ПАНІКА|პანიკა|손상|嚴重錯誤|灾难性错误|比致命错误还过分的错误",
    "FATAL|FATALE|FATALT|KATASTROFALNY|ÖLÜMCÜL (FATAL)|ВАЖНО|ФАТАЛЬНО|ფატალური|치명적오류|致命錯誤|致命错误",
    "ERROR|ERRO|ERRORE|ERREUR|FEHLER|FEL|BŁĄD|HATA|ОШИБКА|ПОМИЛКА|შეცდომა|오류|錯誤|错误",
    "LOG|LOGG|DZIENNIK|СООБЩЕНИЕ|ЗАПИСУВАННЯ|ჟურნალი|로그|日誌|日志",
    "DETAIL|DÉTAIL|DETALLE|DETALHE|DETALJ|DETTAGLI|SZCZEGÓŁY|ПОДРОБНОСТИ|ВІДОМОСТІ|상세정보|詳細|详细信息",
    "HINT|TIPP|TIPS|ASTUCE |DICA|SUGGERIMENTO|PODPOWIEDŹ|ПОДСКАЗКА|УКАЗІВКА|힌트|ヒント|提示",
    "STATEMENT|ANWEISUNG|INSTRUCTION |ISTRUZIONE|SENTENCIA|COMANDO|SATS|WYRAŻENIE|ОПЕРАТОР|ІНСТРУКЦІЯ|명령 "
    "구문|文|语句",
    "WARNING",
    "NOTICE",
    "INFO",
    "QUERY",
    "CONTEXT|CONTEXTE |CONTEXTO|CONTESTO|KONTEXT|ZUSAMMENHANG|КОНТЕКСТ|კონტექსტი|내용|文脈|上下文"};

struct Label {
  std::string_view english, written;  // empty: there is none
};

Label label_at_end_of(std::string_view text) {
  for (const std::string_view label : kLogLabels) {
    const auto words = split(label, '|');
    const auto found = std::ranges::find_if(words, [&](std::string_view word) { return text.ends_with(word); });
    if (found != words.end()) return {words.front(), *found};
  }
  return {};
}

// Removes the "XX000: " of log_error_verbosity = verbose from the text.
std::string_view take_sqlstate(std::string_view& text) {
  constexpr std::size_t kLength = 5;
  if (text.find_first_not_of("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ") != kLength || text.substr(kLength, 2) != ": ")
    return {};
  const std::string_view sqlstate = text.substr(0, kLength);
  text.remove_prefix(kLength + 2);
  return sqlstate;
}

bool begins_with_log_time(std::string_view text) {
  constexpr std::string_view kShape = "0000-00-00 00:00:00.000 ";
  const auto fits = [](char shape, char c) { return shape == '0' ? c >= '0' && c <= '9' : c == shape; };
  return text.size() >= kShape.size() && std::equal(kShape.begin(), kShape.end(), text.begin(), fits);
}

// Removes the first record, or a line that begins no record, from the text. Returns fields only for a complete record.
std::vector<std::string> take_csv_record(std::string_view& text) {
  const bool is_record = begins_with_log_time(text);
  std::vector<std::string> fields(1);
  bool is_quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\n' && !is_quoted) {
      text.remove_prefix(i + 1);
      if (!is_record) fields.clear();
      return fields;
    }
    if (is_quoted && text.substr(i, 2) == "\"\"") {
      fields.back() += text[++i];
    } else if (text[i] == '"') {
      is_quoted = is_record && !is_quoted;
    } else if (text[i] == ',' && !is_quoted) {
      fields.emplace_back();
    } else {
      fields.back() += text[i];
    }
  }
  text = {};
  return {};
}

std::string prefix_of(std::string_view time, std::string_view pid, std::string_view user, std::string_view database) {
  return fmt::format("{} [{}] {}", time, pid, user.empty() ? "" : fmt::format("{}@{} ", user, database));
}

}  // namespace

// Uses the first label in the line, because a client's text may contain more labels.
LogMessage message_of_line(std::string_view line) {
  constexpr std::string_view kColon = ":  ";
  if (line.starts_with('\t')) return {};
  for (auto at = line.find(kColon); at != std::string_view::npos; at = line.find(kColon, at + 1)) {
    const std::string_view before = line.substr(0, at);
    const auto [english, written] = label_at_end_of(before);
    if (english.empty()) continue;
    std::string_view text = trimmed(line.substr(at + kColon.size()));
    const std::string_view sqlstate = take_sqlstate(text);
    return {.prefix = std::string(before.substr(0, at - written.size())),
            .label = std::string(english),
            .sqlstate = std::string(sqlstate),
            .text = std::string(text)};
  }
  return {};
}

std::vector<LogMessage> messages_in_csvlog(std::string_view log) {
  // The manual, "Using CSV-Format Log Output".
  enum : std::uint8_t { kTime, kUser, kDatabase, kPid, kSeverity = 11, kState, kText, kDetail, kHint, kStatement = 19 };
  std::vector<LogMessage> messages;
  while (!log.empty()) {
    const auto fields = take_csv_record(log);
    if (fields.size() <= kStatement) continue;
    messages.push_back({prefix_of(fields[kTime], fields[kPid], fields[kUser], fields[kDatabase]),
                        std::string(label_at_end_of(fields[kSeverity]).english), fields[kState], fields[kText],
                        fields[kDetail], fields[kHint]});
  }
  return messages;
}

std::vector<LogMessage> messages_in_jsonlog(std::string_view log) {
  std::vector<LogMessage> messages;
  for (const std::string_view line : split(log, '\n')) {
    boost::system::error_code cut_off;
    const auto record = boost::json::parse(line, cut_off);
    if (!record.is_object()) continue;
    const auto field = [&](std::string_view key) { return text_at(record, key); };
    const std::string pid = std::to_string(field_at<std::int64_t>(record, "pid"));
    messages.push_back({prefix_of(field("timestamp"), pid, field("user"), field("dbname")),
                        std::string(label_at_end_of(field("error_severity")).english), field("state_code"),
                        field("message"), field("detail"), field("hint")});
  }
  return messages;
}

}  // namespace matriarch::model
