#include "ctl/commands/restore_table.hpp"

#include "checks/words.hpp"
#include "client/operations/member_steps.hpp"
#include "ctl/asking/interrupt.hpp"
#include "model/quantity.hpp"
#include "model/shell_word.hpp"
#include "model/visible_text.hpp"
#include "operations/tables/kinds.hpp"

namespace matriarch::ctl {
namespace {

using operations::Mishap;
using operations::MishapKind;
using operations::Namesake;
namespace step = operations::step;

struct TableChoice {
  std::string says, option;  // the option makes that choice without a question
};

std::string mishap_text(const Mishap& mishap) {
  if (mishap.kind != MishapKind::kChanged)
    return fmt::format("{} at {}", mishap.kind == MishapKind::kDropped ? "dropped" : "truncated", mishap.time);
  return fmt::format("{} deleted and {} updated rows at {}", mishap.deleted, mishap.updated, mishap.time);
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
    await_archive();
    if (!request_.has_moment) find_moment();
    plan();
    if (context_.is_dry_run()) return;
    say_on_interrupt("The primary goes on restoring the copy, and keeps it. Repeat the command to get the table.\n");
    const operations::RestoredCopy copy = on_primary(step::kRestoreCopy, order_);
    say_on_interrupt(nullptr);
    try {
      bring_back(copy);
    } catch (const Failure& failure) {
      throw Failure{fmt::format("{}\n{}", failure.what(), where_copy_stays(copy))};
    } catch (const Aborted&) {
      console_.say(where_copy_stays(copy));
      throw;
    }
  }

 private:
  template <typename Request, typename Result>
  Result on_primary(operations::Step<Request, Result> one, const std::type_identity_t<Request>& request) {
    return operations::decode<Result>(members_.run_on(members_.primary, std::string(one.name), model::encode(request)));
  }

  void tell_progress(const std::string& text) {
    const auto now = std::chrono::steady_clock::now();
    if (now < told_at_ + std::chrono::seconds(3)) return;
    told_at_ = now;
    (context_.progress() << fmt::format("    {}: {}\n", members_.primary, text)).flush();
  }

  // Never guesses: without somebody to ask, it fails with the choices.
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
          model::parse_integer(context_.prompt().text(fmt::format("Which one (1 to {})", things.size())));
      if (number >= 1 && number <= std::ssize(things)) return things[static_cast<std::size_t>(*number - 1)];
    }
  }

  // A moment that was given may be in the archive already. A search must not miss the newest mishap.
  void await_archive() {
    const std::string failure = failure_of([&] { on_primary(step::kAwaitArchive, {}); });
    if (failure.empty()) return;
    if (!request_.has_moment)
      throw Failure{failure + "\nThe newest WAL cannot be searched. For an earlier moment, give --to"};
    console_.say("Warning: " + failure);
  }

  operations::Namesakes search() {
    operations::Namesakes found = on_primary(step::kSearchTable, {order_, order_.aim, request_.since});
    if (!found.gap.empty())
      console_.say(fmt::format("Warning: the archive lacks {}, and what happened there is not known.", found.gap));
    if (found.all.empty())
      throw Failure{fmt::format(
          "there is no table {}, and the WAL since {} shows no drop of one. Capitals need double quotes, as in SQL. If "
          "it was renamed, or its schema was dropped later, give a time at which it was there with --to",
          order_.table, found.searched_since)};
    return found;
  }

  void find_moment() {
    console_.say(fmt::format("Searching the WAL for what has happened to {}.", order_.table));
    operations::Namesakes found = search();
    Namesake table = found.all.size() == 1
                         ? found.all.front()
                         : choose("Several tables have, or had, that name:", found.all, choice_of_namesake);
    order_.database = table.database;
    // The search has ended at what it found of another one.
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
    console_.say(fmt::format("{}: {}. It comes back as it was just before.", model::on_one_line(namesake_text(table)),
                             mishap_text(mishap)));
  }

  // Only a drop or truncation after which nothing large has happened is taken without a question.
  Mishap choose_mishap(const Namesake& table, const operations::Namesakes& found) {
    std::vector<Mishap> mishaps = table.mishaps;
    if (mishaps.empty())
      throw Failure{
          fmt::format("{} was not dropped or truncated since {}, and no row was deleted or updated. For "
                      "another moment, give --to. For a dropped partition, name that one",
                      table.name, found.searched_since)};
    const auto last = std::ranges::find_if(mishaps, &Mishap::is_large);
    if (last == mishaps.end() || last->kind == MishapKind::kChanged || !found.gap.empty())
      return choose(fmt::format("The largest changes of {} since {}; --since searches further back:",
                                model::on_one_line(namesake_text(table)), found.searched_since),
                    mishaps, choice_of_mishap);
    for (const Mishap& earlier : std::ranges::subrange(last + 1, mishaps.end())) {
      if (earlier.is_large())
        console_.say(fmt::format("Earlier: {}  ({})", mishap_text(earlier), choice_of_mishap(earlier).option));
    }
    return *last;
  }

  void plan() {
    const operations::Planned planned = on_primary(step::kPlanRecovery, order_.aim);
    if (!planned.plan) throw Failure{planned.beyond};
    order_.aim.plan = planned.plan;
    console_.say(fmt::format(
        "{}\nThat makes a private copy of the cluster on {}, {}: {}, and what has been written since.\n"
        "The table is copied from there with its partitions, indexes, sequences and rights, but without foreign keys "
        "and triggers.\nIt gets {}; nothing is overwritten. When its rows are compared, the copy is removed.",
        planned.plan->says, members_.primary,
        order_.aim.directory.empty() ? "beside its data" : "in " + order_.aim.directory,
        checks::bytes_text(planned.plan->bytes),
        order_.new_name.empty() ? "its own name, with _restored if that is taken" : "the name " + order_.new_name));
  }

  void bring_back(const operations::RestoredCopy& copy) {
    if (copy.tables.empty())
      throw Failure{fmt::format("there was no table {} at {}", order_.table, operations::target_text(order_.aim))};
    const operations::TableInCopy& table = copy.tables.size() == 1
                                               ? copy.tables.front()
                                               : choose("Several tables had that name:", copy.tables, choice_in_copy);
    order_.database = table.database;
    order_.oid = table.oid;
    say_on_interrupt("The primary goes on. The table appears whole, or not at all.\n");
    const operations::RestoredTable restored = on_primary(step::kBringTableBack, order_);
    say_on_interrupt(nullptr);
    console_.details()["table"] = model::encode(restored);
    console_.say(fmt::format(
        "{} is back in the database {}. Its {} rows are those of the copy. Partitions: {}; indexes: {}; sequences: {}.",
        model::on_one_line(restored.name), model::on_one_line(restored.database), restored.rows, restored.partitions,
        restored.indexes, restored.sequences));
    for (const std::string& warning : restored.warnings) console_.say("Warning: " + model::on_one_line(warning) + ".");
    if (!restored.left_out.empty())
      console_.say("These were left out, because they involve living tables. Run those that you want again:");
    for (const std::string& statement : restored.left_out) console_.say("  " + statement);
  }

  std::string where_copy_stays(const operations::RestoredCopy& copy) const {
    return console_.in_words(
        fmt::format("The restored copy stays for another attempt. To look at it, on {0} as PostgreSQL's user:\n  {1}\n"
                    "To remove it:\n  {{matriarch}} restore --beside {2} --member {3} --remove",
                    members_.primary, copy.psql, model::quoted_shell_word(copy.directory),
                    model::quoted_shell_word(members_.primary)));
  }

  Context& context_;
  Console& console_;
  TableRequest request_;
  operations::TableOrder& order_;
  client::MemberSteps members_;
  std::chrono::steady_clock::time_point told_at_ = std::chrono::steady_clock::now();
};

}  // namespace

int restore_one_table(Context& context, Console& console, TableRequest request) {
  console.require_free_lane();
  TableRestore(context, console, std::move(request)).run();
  return 0;
}

}  // namespace matriarch::ctl
