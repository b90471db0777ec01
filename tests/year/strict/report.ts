// deno-lint-ignore-file no-console -- it reports on the console
/** Counts what a run has played, and keeps the details of each failure in a file of its own. */
import { allPairs, pairsOfLine } from "./pairs.ts";
import type { PlaceName, SeasonPlan } from "./plan.ts";
import type { Failure, Outcome } from "./season.ts";

export class Report {
  seasons = 0;
  missedPairs: ReadonlySet<string> = allPairs;
  readonly failures: { place: PlaceName; failure: Failure }[] = [];
  readonly #seed: number;
  #folder: string | undefined;
  #steps = 0;
  #lostLeases = 0;

  /** Without a `folder`, the first failure makes a temporary one. */
  constructor(seed: number, folder: string | undefined) {
    this.#seed = seed;
    this.#folder = folder;
  }

  get summary(): string {
    const met = allPairs.size - this.missedPairs.size;
    return [
      `Seed ${this.#seed}: ${this.seasons} seasons`,
      `${this.#steps} steps`,
      `${met} of ${allPairs.size} pairs met`,
      `${this.#lostLeases} lost leases`,
      `${this.failures.length} failures`,
    ].join(", ");
  }

  failed(plan: SeasonPlan, failure: Failure, log: readonly string[]): void {
    const { place } = plan;
    this.failures.push({ place, failure });
    const path = this.#write(`${failure.name}.txt`, [
      describe(place, failure),
      `The whole season:\n  ${commandOf(plan)}`,
      ...failure.diary,
      ...log,
    ]);
    console.error(`${describe(place, failure)}\n  The details are in ${path}`);
  }

  played(place: PlaceName, { played, lostLeases }: Outcome): void {
    this.seasons++;
    this.#lostLeases += lostLeases;
    for (const line of played) {
      this.#steps += line.steps.length;
      this.missedPairs = this.missedPairs.difference(pairsOfLine(place, line));
    }
    const minutes = Math.round(performance.now() / 60_000);
    console.log(`${minutes} min, after ${place}. ${this.summary}`);
  }

  #write(name: string, lines: readonly string[]): string {
    const folder = this.#folder ??= Deno.makeTempDirSync({ prefix: "strict-" });
    Deno.mkdirSync(folder, { recursive: true });
    const path = `${folder}/seed${this.#seed}-season${
      this.seasons + 1
    }-${name}`;
    Deno.writeTextFileSync(path, `${lines.join("\n")}\n`);
    return path;
  }
}

export function describe(place: PlaceName, failure: Failure): string {
  const { name, line, fault } = failure;
  return `${name}: ${fault}\n  ${commandOf({ place, lines: [line] })}`;
}

function commandOf(plan: SeasonPlan): string {
  const labels = Deno.args.includes("--labels") ? " --labels" : "";
  return `deno task kills strict${labels} --plan '${JSON.stringify(plan)}'`;
}
