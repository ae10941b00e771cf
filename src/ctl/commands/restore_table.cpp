#include "ctl/commands/restore_table.hpp"

#include "checks/words.hpp"
#include "client/operations/member_steps.hpp"
#include "ctl/asking/interrupt.hpp"
#include "model/quantity.hpp"
#include "model/shell_word.hpp"
#include "model/visible_text.hpp"
#include "operations/machines/kinds.hpp"

namespace matriarch::ctl {
namespace {

using operations::Mishap;
using operations::MishapKind;
using operations::Namesake;
namespace step = operations::step;

struct TableChoice {
  std::string says, option;  // `option` selects this choice without a prompt
};

std::string mishap_text(const Mishap& mishap) {
  if (mishap.kind != MishapKind::kChanged)
    return fmt::format("{} at {}", mishap.kind == MishapKind::kDropped ? "dropped" : "truncated", mishap.time);
  return fmt::format("{} rows deleted and {} updated at {}", mishap.deleted, mishap.updated, mishap.time);
}

std::string namesake_text(const Namesake& table) {
  return table.name.empty() ? "the table in a dropped schema of " + table.database : table.name;
}

TableChoice choice_of_mishap(const Mishap& mishap) {
  return {mishap_text(mishap), fmt::format("--to {}", mishap.commit)};
}

TableChoice choice_of_namesake(const Namesake& table) {
  const auto last = std::ranges::find_if(table.mishaps, &Mishap::is_large);
  return {fmt::format("{}{}", namesake_text(table), last == table.mishaps.end() ? "" : ", " + mishap_text(*last)),
          table.name.empty() ? "--table SCHEMA.TABLE" : "--table " + model::shell_word(table.name)};
}

TableChoice choice_in_copy(const operations::TableInCopy& table) {
  return {table.name, "--table " + model::shell_word(table.name)};
}

class TableRestore {
 public:
  TableRestore(Context& context, Console& console, TableRequest request)
      : context_(context),
        console_(console),
        request_(std::move(request)),
        order_(request_.order),
        members_(client::MemberSteps::running(context, context.cluster_name(std::nullopt))) {
    members_.on_progress = [this](const std::string& text) { tell_progress(text); };
  }

  void run() {
    static_cast<operations::PrimaryFacts&>(order_.aim) = on_primary(step::kDescribePrimary, {});
    on_primary(step::kFinishWalFile, {});
    if (!request_.has_moment) find_moment();
    plan();
    if (context_.is_dry_run()) return;
    try {
      say_if_interrupted("If the temporary instance is complete by then, it is kept");
      const operations::RestoredCopy copy = on_primary(step::kRestoreCopy, order_);
      psql_ = copy.psql;
      bring_back(copy);
    } catch (const Failure& failure) {
      throw Failure{fmt::format("{}{}", failure.what(), give_up())};
    } catch (const Aborted&) {
      console_.say("No table was restored." + give_up());
      throw;
    }
  }

 private:
  template <typename Request, typename Result>
  Result on(const std::string& member, operations::Step<Request, Result> one,
            const std::type_identity_t<Request>& request) {
    return operations::decode<Result>(members_.run_on(member, std::string(one.name), model::encode(request)));
  }

  template <typename Request, typename Result>
  Result on_primary(operations::Step<Request, Result> one, const std::type_identity_t<Request>& request) {
    return on(members_.primary, one, request);
  }

  void tell_progress(const std::string& text) {
    const auto now = std::chrono::steady_clock::now();
    if (now < told_at_ + std::chrono::seconds(3)) return;
    told_at_ = now;
    (context_.progress() << fmt::format("    {}: {}\n", members_.primary, text)).flush();
  }

  // Never guesses: if it may not prompt, it fails and lists the choices.
  template <typename Thing>
  const Thing& choose(const std::string& heading, const std::vector<Thing>& things,
                      TableChoice (*describe)(const Thing&)) {
    std::string list = heading;
    boost::json::array choices;
    for (const Thing& thing : things) {
      const TableChoice choice = describe(thing);
      choices.push_back(boost::json::object{{"says", choice.says}, {"option", choice.option}});
      list += fmt::format("\n  {:2}. {}  ({})", choices.size(), model::on_one_line(choice.says),
                          model::on_one_line(choice.option));
    }
    console_.details()["choices"] = std::move(choices);
    if (!request_.may_ask) throw Failure{list + "\nRepeat the command with one of these options"};
    console_.say(list);
    while (true) {
      const auto number =
          model::parse_integer(context_.prompt().text(fmt::format("Enter a number (1 to {})", things.size())));
      if (number >= 1 && number <= std::ssize(things)) return things[static_cast<std::size_t>(*number - 1)];
    }
  }

  operations::Namesakes search() {
    operations::Namesakes found = on_primary(step::kSearchTable, {order_, order_.aim, request_.since});
    if (!found.gap.empty())
      console_.say(fmt::format(
          "Warning: the WAL archive is missing {}, so changes in that range could not be searched.", found.gap));
    if (found.all.empty())
      throw Failure{
          fmt::format("table {} does not exist, and the WAL since {} does not show that it was dropped. Names with "
                      "capital letters need double quotes, as in SQL. If the table was renamed, or its schema was "
                      "dropped later, use --to with a time at which it existed",
                      order_.table, found.searched_since)};
    return found;
  }

  void find_moment() {
    console_.say(fmt::format("Searching the WAL for changes to {}.", order_.table));
    operations::Namesakes found = search();
    Namesake table = found.all.size() == 1
                         ? found.all.front()
                         : choose("Several tables have, or had, that name:", found.all, choice_of_namesake);
    order_.database = table.database;
    // The first search stopped at a change to another table of that name, so this table is searched again.
    if (found.all.size() > 1 && std::ranges::none_of(table.mishaps, &Mishap::is_large)) {
      order_.table = table.name;
      found = search();
      table = found.all.front();
    }
    const Mishap mishap = choose_mishap(table, found);
    order_.oid = mishap.table;
    order_.aim.kind = "lsn";
    order_.aim.value = model::format_lsn(mishap.commit);
    console_.details()["undoes"] = model::encode(mishap);
    console_.say(fmt::format("{}: {}. It will be restored to its state just before that.",
                             model::on_one_line(namesake_text(table)), mishap_text(mishap)));
  }

  // A drop or truncation is chosen without a prompt only if no large change has followed it.
  Mishap choose_mishap(const Namesake& table, const operations::Namesakes& found) {
    std::vector<Mishap> mishaps = table.mishaps;
    if (mishaps.empty())
      throw Failure{
          fmt::format("{} has not been dropped or truncated since {}, and no rows were deleted or updated. To restore "
                      "it to a specific time, use --to. To restore a dropped partition, name the partition",
                      table.name, found.searched_since)};
    const auto last = std::ranges::find_if(mishaps, &Mishap::is_large);
    if (last == mishaps.end() || last->kind == MishapKind::kChanged || !found.gap.empty())
      return choose(fmt::format("Largest changes to {} since {} (use --since to search further back):",
                                model::on_one_line(namesake_text(table)), found.searched_since),
                    mishaps, choice_of_mishap);
    for (const Mishap& earlier : std::ranges::subrange(last + 1, mishaps.end())) {
      if (earlier.is_large())
        console_.say(fmt::format("Earlier: {}  ({})", mishap_text(earlier), choice_of_mishap(earlier).option));
    }
    return *last;
  }

  void plan() {
    const operations::TablePlan planned = on_primary(step::kPlanTable, order_);
    order_.aim.plan = planned.recovery;
    directory_ = planned.directory;
    console_.say(
        fmt::format("{}\nThis creates a temporary instance on {}, in {}. It needs {} of disk space, plus whatever was "
                    "written after the backup.\nThe table is copied from it with its partitions, indexes, sequences "
                    "and privileges, but without foreign keys and triggers.\nThe table gets {}; nothing is "
                    "overwritten. Once its rows are verified, the temporary instance is removed.",
                    planned.recovery.says, members_.primary, directory_, checks::bytes_text(planned.recovery.bytes),
                    order_.new_name.empty() ? "its original name, plus _restored if that is taken"
                                            : "the name " + order_.new_name));
    for (const std::string& publication : planned.publications)
      console_.say(
          fmt::format("Warning: publication {} includes new tables automatically. Its subscribers do not receive the "
                      "restored rows, and you can safely read or drop the table. But a write to the table stops any "
                      "subscriber that has no table of that name, until you create one there.",
                      model::on_one_line(publication)));
  }

  // A standby that cannot be checked only causes a warning, so that it does not block the restore.
  void require_room(const operations::TableInCopy& table) {
    operations::Words complaints;
    for (const auto cluster = context_.read(members_.cluster); const auto& member : cluster->members) {
      const std::string& name = member.first.text;
      const bool is_primary = name == members_.primary;
      const std::string failure = failure_of([&] {
        if (!members_.api_urls.contains(name))
          throw Failure{"its PostgreSQL is not running, or is not managed by Matriarch"};
        for (const std::string& one : on(name, step::kLookForRoom, {table.size, is_primary}).complaints)
          complaints.push_back(fmt::format("{}: {}", name, one));
      });
      if (!failure.empty() && is_primary) throw Failure{failure};
      if (!failure.empty())
        console_.say(fmt::format("Warning: could not check the free disk space on {}: {}", name, failure));
      // A cascading standby is left out because the primary cannot see it.
      if (!is_primary && member.second.is_running() && !member.second.tags.replicatefrom())
        order_.standbys.push_back(name);
    }
    if (!complaints.empty())
      throw Failure{"some members do not have enough disk space for the table and its WAL:\n" +
                    operations::joined(complaints, "\n")};
  }

  void bring_back(const operations::RestoredCopy& copy) {
    if (copy.tables.empty())
      throw Failure{fmt::format("table {} did not exist at {}", order_.table, operations::target_text(order_.aim))};
    const operations::TableInCopy& table = copy.tables.size() == 1
                                               ? copy.tables.front()
                                               : choose("Several tables had that name:", copy.tables, choice_in_copy);
    order_.database = table.database;
    order_.oid = table.oid;
    require_room(table);
    say_if_interrupted(
        "`{matriarch} events` shows whether the table was restored by then. If not, the temporary instance is kept");
    const operations::RestoredTable restored = on_primary(step::kBringTableBack, order_);
    say_on_interrupt(nullptr);
    console_.details()["table"] = model::encode(restored);
    console_.say(
        fmt::format("{} was restored in database {}. Its {} rows match the temporary instance. Partitions: {}; "
                    "indexes: {}; sequences: {}.",
                    model::on_one_line(restored.name), model::on_one_line(restored.database), restored.rows,
                    restored.partitions, restored.indexes, restored.sequences));
    if (restored.large_objects > 0)
      console_.say(
          fmt::format("{} deleted large objects that its rows refer to were also restored.", restored.large_objects));
    for (const std::string& warning : restored.warnings) console_.say("Warning: " + model::on_one_line(warning) + ".");
    if (!restored.left_out.empty())
      console_.say("These statements were not run, because they involve existing tables. Run the ones that you need:");
    for (const std::string& statement : restored.left_out) console_.say("  " + statement);
  }

  std::string how_to_remove_copy() const {
    return console_.in_words(fmt::format("To remove it, run:\n  {{matriarch}} restore --beside {} --member {} --remove",
                                         model::quoted_shell_word(directory_),
                                         model::quoted_shell_word(members_.primary)));
  }

  void say_if_interrupted(const std::string& what_stays) {
    static std::string words;  // static, because the signal may arrive after this object is destroyed
    say_on_interrupt(nullptr);
    words = fmt::format("{} will stop the restore within {} s. {} for another attempt. {}\n", members_.primary,
                        step::kUnattendedSeconds, console_.in_words(what_stays), how_to_remove_copy());
    say_on_interrupt(words.c_str());
  }

  // Abandons the restore. Returns lines that describe what is left behind.
  std::string give_up() {
    operations::CopyLeft left;
    const std::string failure = failure_of([&] { left = on_primary(step::kGiveTableUp, order_); });
    const std::string_view again =
        "If the table is missing on the primary once the cluster is available again, repeat the command.";
    if (!failure.empty())
      return fmt::format("\n{}\nThe temporary instance may still exist on {}. {}", again, members_.primary,
                         how_to_remove_copy());
    if (!left.is_primary)
      return fmt::format("\n{} is no longer the primary, and has removed the temporary instance. {}", members_.primary,
                         again);
    if (!left.stays) return {};
    return fmt::format("\nThe temporary instance is kept for another attempt. {}{}",
                       psql_.empty()
                           ? ""
                           : fmt::format("To inspect or change it, run this on {} as the user that PostgreSQL runs "
                                         "as:\n  PGOPTIONS='-c default_transaction_read_only=off' {}\n",
                                         members_.primary, psql_),
                       how_to_remove_copy());
  }

  Context& context_;
  Console& console_;
  TableRequest request_;
  operations::TableOrder& order_;
  client::MemberSteps members_;
  std::string directory_, psql_;  // of the temporary instance
  std::chrono::steady_clock::time_point told_at_ = std::chrono::steady_clock::now();
};

}  // namespace

int restore_one_table(Context& context, Console& console, TableRequest request) {
  console.require_free_lane();
  TableRestore(context, console, std::move(request)).run();
  return 0;
}

}  // namespace matriarch::ctl
