// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task bench scale [writes] [backlog]` compares clusters of two sizes, in turn. It fails if a bar is
 * missed, or if the count or the sum at the target is wrong.
 *
 * - `writes` compares a metadata write with 3 routers and with `--many` (12). Eight learners run on
 *   a core apart from the others, unless `--shared` is given.
 * - `backlog` compares `--routers` (3) with twice as many. Each gets `--share` (0.2) of a core, by control
 *   groups that need root. The topic has `--records` (960000).
 *
 * Each of the `--rounds` (1) starts four new clusters.
 */
import { parseArgs } from "node:util";
import { KafkaServer } from "../fixtures/servers/kafka.ts";
import { compare, type Comparison, inTurn } from "./in_turn.ts";
import { backlogRate, fillTopic, partitions } from "./scale/backlog.ts";
import { measureWrites } from "./scale/writes.ts";

const writeRatioMax = 1.5;
const rateRatioMin = 1.7;

const { values, positionals } = parseArgs({
  options: {
    many: { type: "string", default: "12" },
    shared: { type: "boolean", default: false },
    routers: { type: "string", default: "3" },
    share: { type: "string", default: "0.2" },
    records: { type: "string", default: "960000" },
    rounds: { type: "string", default: "1" },
  },
  allowPositionals: true,
});

function numberOf(
  name: Exclude<keyof typeof values, "shared">,
  least: number,
  step = 1,
): number {
  const value = Number(values[name]);
  if (value >= least && (step === 0 || value % step === 0)) return value;
  const rule = step === 0 ? "a number" : `a multiple of ${step}`;
  throw new Error(
    `--${name} must be ${rule} from ${least} on, found "${values[name]}"`,
  );
}

function show(what: string, found: Comparison, isMet?: boolean): void {
  const { one, other, ratio, noise } = found;
  const digits = one < 100 ? 2 : 0;
  console.log(
    `${what}: ${one.toFixed(digits)} beside ${other.toFixed(digits)}, ` +
      `x ${ratio.toFixed(2)}, noise ±${Math.round((noise - 1) * 100)} %` +
      (isMet === undefined ? "" : isMet ? ", reached" : ", MISSED"),
  );
  if (isMet === false) Deno.exitCode = 1;
}

const parts: Readonly<Record<string, (rounds: number) => Promise<void>>> = {
  async writes(rounds) {
    const many = numberOf("many", 3);
    const found = await inTurn(
      rounds,
      () => measureWrites(many, values.shared),
      () => measureWrites(3, values.shared),
    );
    console.log(`${many} routers beside 3; the bar is x ${writeRatioMax}`);
    for (const who of ["leader", "other"] as const) {
      for (const name of ["p50Ms", "p99Ms", "idlePercent", "mib"] as const) {
        const both = compare(found, (figures) => figures[who][name]);
        const isMet = name === "p50Ms"
          ? both.ratio <= writeRatioMax
          : undefined;
        show(`${who}, ${name}`, both, isMet);
      }
    }
  },
  async backlog(rounds) {
    const routers = numberOf("routers", 3), share = numberOf("share", 0.02, 0);
    const records = numberOf("records", partitions, partitions);
    await using kafka = await KafkaServer.start();
    const backlog = { kafka, records, share };
    await fillTopic(backlog);
    const found = await inTurn(
      rounds,
      () => backlogRate(backlog, 2 * routers),
      () => backlogRate(backlog, routers),
    );
    console.log(
      `${2 * routers} routers beside ${routers}; the bar is x ${rateRatioMin}`,
    );
    const both = compare(found, ({ rate }) => rate);
    show("records/s", both, both.ratio >= rateRatioMin);
    const runs = [...found.one, ...found.other];
    console.log(`repeats: ${runs.map(({ repeats }) => repeats).join(", ")}`);
  },
};

for (const name of positionals.length > 0 ? positionals : Object.keys(parts)) {
  if (!Object.hasOwn(parts, name)) {
    throw new Error(`No part "${name}"; there are ${Object.keys(parts)}`);
  }
  await parts[name]!(numberOf("rounds", 1));
  console.log(`load average ${Deno.loadavg()[0]!.toFixed(1)}`);
}
