// What client.py does, by node-postgres. It prepares only queries that have a name, so its first word says whether they do: named or unnamed.
const { Client } = require("pg");
const { setTimeout: sleep } = require("timers/promises");

const [naming, , connectionString, options, , set, local, write, read] = process.argv.slice(2);
const PAUSE_MS = 300;
let number = 0;

const complain = (word, error) => console.log(word, error.code || "-", error.message.replace(/\s+/g, " "));
const query = (name, text) => ({ name: naming === "named" ? name : undefined, text, values: [number], rowMode: "array" });

async function work(client) {
  await client.query(set).then(() => console.log("set"), (error) => complain("unset", error));
  for (;;) {
    await sleep(PAUSE_MS);
    const inTransaction = ++number % 2 === 0;
    if (inTransaction) await client.query("BEGIN").then(() => client.query(local));
    await client.query(query("write", write));
    if (inTransaction) await client.query("COMMIT");
    console.log(`wrote ${number}`);
    console.log(["read", number, ...(await client.query(query("read", read))).rows.flat()].join(" "));
  }
}

async function main() {
  for (;;) {
    const client = new Client({ connectionString, ...JSON.parse(options) });
    client.on("error", () => {}); // The next query fails with it.
    await client.connect().then(
      () => work(client).catch((error) => complain("error", error)),
      (error) => sleep(1000, complain("refused", error)),
    );
    client.connection.stream.destroy();
  }
}

main();
