// The TypeScript client's part of bench/claims_paths.py, which describes the requests on the standard input.
import { createInterface } from "node:readline";
import { ClaimClient, SigningKey } from "trefoil-claims";

const [address = "", signed] = process.argv.slice(2);
const client = new ClaimClient([address], signed ? { key: SigningKey.generate() } : {});

/** @type {(subject: string, number: number) => import("trefoil-claims").Claim} */
const claimOf = (subject, number) => ({ subject, predicate: "causes", value: `effect number ${number}`, confidence: 0.5 });

/** @type {(items: AsyncIterable<unknown>, most?: number) => Promise<number>} */
async function count(items, most = Infinity) {
  const seen = [];
  for await (const item of items) {
    if (seen.push(item) === most) break;
  }
  return seen.length;
}

/** @type {(operation: string, name: string) => Promise<number>} */
async function run(operation, name) {
  switch (operation) {
    case "put": return Number((await client.put(claimOf(name, 0))).created);
    case "batch":
      return (await client.putAll(Array.from({ length: 1000 }, (_, n) => claimOf(`${name}/s${n % 100}`, n)))).length;
    case "subject": return count(client.query({ subject: name }));
    case "prefix": return count(client.query({ prefix: name }));
    case "history": return count(client.query({ subject: name, lens: "all", history: true }));
    default: return count(client.follow({ position: "start" }), Number(name));
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const [operation = "", ...names] = line.split("\t");
  let items = 0;
  for (const name of names) items += await run(operation, name);
  console.log(items);
}
