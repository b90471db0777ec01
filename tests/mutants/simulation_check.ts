/** Simulates a mutant of Raft, one seed after another, until an invariant breaks. */
import type { BriefReport } from "../simulation/sim.ts";
import type { Copy } from "./copy.ts";
import type { Mutant, Verdict } from "./mutant.ts";

export interface Size {
  readonly seeds: number;
  readonly events: number;
  readonly seed: number;
}

export async function checkBySimulation(
  copy: Copy,
  { edits }: Mutant,
  size: Size,
): Promise<Verdict> {
  const { output } = await copy.run([
    ...["run", "-A", "tests/simulation/sim.ts", "--brief", "--threads=1"],
    ...Object.entries(size).map(([flag, value]) => `--${flag}=${value}`),
  ], edits);
  const [json] = /^\{"seeds".*/m.exec(output) ?? [];
  if (!json) {
    return { isCaught: false, text: `before the simulation broke\n${output}` };
  }
  const { seeds, events, failed }: BriefReport = JSON.parse(json);
  if (!failed) return { isCaught: false, text: `in ${seeds} seeds` };
  const [violation] = failed.violation.split("\n");
  return {
    isCaught: true,
    text:
      `SEED=${failed.seed} after ${seeds} seeds and ${events} events: ${violation}`,
  };
}
