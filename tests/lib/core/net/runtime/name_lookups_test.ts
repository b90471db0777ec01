/**
 * Goal: a DNS server that does not answer takes neither the files nor the other host names from a process.
 * Method: calls to many host names, with a lookup of Node's that the test answers.
 */
import { promises as dns } from "node:dns";
import { assertEquals } from "@std/assert";
import { Channel } from "../../../../../lib/core/net/channel.ts";
import { nameLookupsMax } from "../../../../../lib/core/net/runtime/name_lookups.ts";
import { until } from "../../../../fixtures/time/until.ts";

Deno.test("grpc-js looks up a bounded number of host names at once, and the others after them", async () => {
  const lookup = dns.lookup;
  const asked: string[] = [];
  const answers: (() => void)[] = [];
  dns.lookup = ((name: string) => {
    asked.push(name);
    return new Promise((_, reject) =>
      answers.push(() => reject(new Error("no such name")))
    );
  }) as typeof dns.lookup;
  try {
    const count = nameLookupsMax + 4;
    const attempts = Array.from(
      { length: count },
      (_, i) =>
        Channel.connect(`http://host-${i}.test:1`, { connectTimeoutMs: 500 })
          .catch(() => {}),
    );
    await Promise.all(attempts);
    assertEquals(asked.length, nameLookupsMax);
    for (const answer of answers.splice(0)) answer();
    await until(() => asked.length >= count);
    assertEquals(new Set(asked).size, count);
  } finally {
    dns.lookup = lookup;
    for (const answer of answers) answer();
  }
});
