// deno-lint-ignore-file no-console -- it reports on the console
/** The conditions of one run of the random test. */
import type { Random } from "../../../lib/base/random.ts";
import type { Conditions } from "../../fixtures/servers/conditions.ts";
import { pgbouncerMissing } from "../../fixtures/servers/pgbouncer.ts";

export function drawConditions(random: Random, target: string) {
  if (pgbouncerMissing) throw new Error(pgbouncerMissing);
  const pick = <T>(...all: T[]): T => all[Math.floor(random() * all.length)]!;
  const source = pick<Conditions>({}, { roundTripMs: 1 }, { roundTripMs: 4 });
  const pooler = pick<Conditions>({}, { pgbouncer: { poolSize: 2 } });
  const drawn = {
    source,
    target: target === "postgres" ? { ...source, ...pooler } : {},
    cascades: pick(false, true),
    // The larger transactions of the bank then take several batches.
    batch: { max_records: pick(150, 400) },
    entriesMax: 1_000,
  };
  console.log(`Conditions: ${JSON.stringify(drawn)}`);
  return drawn;
}
