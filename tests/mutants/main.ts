// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Plants one bug at a time in a copy of the source, and prints what catches it:
 *
 *     deno task sim mutants [--by tests|simulation|both --only TEXT --part 1/1 --threads 2]
 *                           [--seeds 500 --events 10000 --seed 1]
 *
 * Each bug must fail the test that it names. The simulation must also find each bug of Raft, and the
 * second line of flags gives its size. Exits with 1 if a bug was not caught.
 */
import { ConveyorError, invalidArgument } from "../../lib/base/errors.ts";
import { count, type Flags, readFlags } from "../simulation/sim_flags.ts";
import { Copy } from "./copy.ts";
import type { Mutant, Verdict } from "./mutant.ts";
import { mutants } from "./mutants.ts";
import { raftMutants } from "./raft.ts";
import { checkBySimulation } from "./simulation_check.ts";
import { checkByTest } from "./test_check.ts";

interface Check {
  /** The bugs that it must catch. */
  readonly mutants: readonly Mutant[];
  run(copy: Copy, mutant: Mutant): Promise<Verdict>;
}

export interface Plan {
  readonly checks: readonly Check[];
  readonly chosen: readonly Mutant[];
  readonly threads: number;
}

/** Throws InvalidArgument for a wrong flag. */
export function planOf(args: readonly string[]): Plan {
  const flags = readFlags(args, {
    by: "both",
    only: "",
    part: "1/1",
    threads: `${navigator.hardwareConcurrency}`,
    seeds: "500",
    events: "10000",
    seed: "1",
  });
  const checks = checksOf(flags), only = `${flags["only"]}`;
  const named = [...new Set(checks.flatMap(({ mutants }) => mutants))]
    .filter(({ name }) => name.includes(only));
  if (named.length === 0) {
    throw invalidArgument("--only", "must be a part of a bug's name", only);
  }
  const chosen = partOf(named, `${flags["part"]}`);
  return { checks, chosen, threads: count(flags, "threads", 1) };
}

function checksOf(flags: Flags): readonly Check[] {
  const size = {
    seeds: count(flags, "seeds", 1),
    events: count(flags, "events", 1),
    seed: count(flags, "seed", 0),
  };
  const tests: Check = { mutants, run: checkByTest };
  const simulation: Check = {
    mutants: raftMutants,
    run: (copy, mutant) => checkBySimulation(copy, mutant, size),
  };
  const { by } = flags;
  if (by === "tests") return [tests];
  if (by === "simulation") return [simulation];
  if (by === "both") return [tests, simulation];
  throw invalidArgument("--by", "must be tests, simulation or both", by);
}

/** The parts take turns, because neighbours in the list have a similar cost. */
function partOf(all: readonly Mutant[], text: string): readonly Mutant[] {
  const [, part = 0, parts = 0] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ??
    [];
  if (part < 1 || part > parts) {
    throw invalidArgument("--part", "must be K/N, with K from 1 to N", text);
  }
  return all.filter((_, n) => n % parts === part - 1);
}

async function main({ checks, chosen, threads }: Plan): Promise<number> {
  const waiting = chosen.values(), missed = new Set<string>();
  const thread = async (): Promise<void> => {
    using copy = Copy.make();
    for (const mutant of waiting) {
      for (const check of checks) {
        if (!check.mutants.includes(mutant)) continue;
        const fromMs = performance.now();
        const verdict = await check.run(copy, mutant);
        report(mutant, verdict, performance.now() - fromMs);
        if (!verdict.isCaught) missed.add(mutant.name);
      }
    }
  };
  await Promise.all(chosen.slice(0, threads).map(thread));
  for (const name of missed) console.log(`Not caught: ${name}`);
  const all = chosen.length;
  console.log(`${all - missed.size} of ${all} planted bugs were caught`);
  return missed.size === 0 ? 0 : 1;
}

function report(
  { name }: Mutant,
  { isCaught, text }: Verdict,
  ms: number,
): void {
  const seconds = (ms / 1_000).toFixed(1).padStart(8);
  console.log(`${name}\n${seconds} s  ${isCaught ? "" : "NOT CAUGHT "}${text}`);
}

if (import.meta.main) {
  try {
    Deno.exitCode = await main(planOf(Deno.args));
  } catch (error) {
    if (!(error instanceof ConveyorError)) throw error;
    console.error(error.message);
    Deno.exitCode = 2;
  }
}
