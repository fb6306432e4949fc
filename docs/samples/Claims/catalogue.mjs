import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { ClaimClient, SigningKey } from "trefoil-claims";

const client = new ClaimClient(process.argv.slice(2), { key: SigningKey.fromPem(readFileSync("shop.key", "utf8")) });

for await (const { subject, predicate } of client.contested("catalogue")) {
  const best = await client.ask(subject, predicate, "reliability");
  console.log(`${subject} ${predicate} ${best?.value}`);
}

for await (const line of createInterface({ input: process.stdin })) {
  const [item, count = ""] = line.split(" ");
  await client.set({ subject: `stock/${item}`, predicate: "count", value: BigInt(count), confidence: 1 });
  const stock = await client.ask(`stock/${item}`, "count");
  console.log(`stock/${item} count ${stock?.value}`);
}
