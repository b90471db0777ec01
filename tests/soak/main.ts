/**
 * Decides whether the router can use the Deno release that runs it. It repeats everything that has ever
 * crashed a process or leaked memory, on loopback. It takes about three minutes at full size:
 *
 *     deno task soak [--rounds 40 --sessions 50 --calls 300 --hostile 1000
 *                     --restarts 100 --seed 1]
 */
import { parseArgs } from "@std/cli";
import { releaseWarning } from "../../lib/core/net/runtime/deno_release.ts";
import { say } from "./lines.ts";
import { phases, type SoakSize } from "./phases.ts";

/** Each quarter of the sessions needs at least one round. */
const roundsMin = 4;

const defaults: SoakSize = {
  rounds: 40,
  sessions: 50,
  calls: 300,
  hostile: 1_000,
  restarts: 100,
  seed: 1,
};

function parseSize(args: readonly string[]): SoakSize {
  const flags: Record<string, unknown> = parseArgs([...args], {
    default: { ...defaults },
  });
  const size: Record<string, number> = {};
  for (const name of Object.keys(defaults)) {
    const value = flags[name];
    const min = name === "rounds" ? roundsMin : 1;
    if (!Number.isSafeInteger(value) || Number(value) < min) {
      say(
        `Cannot soak: "--${name}" must be an integer of at least ${min}, ` +
          `found ${value}`,
      );
      Deno.exit(2);
    }
    size[name] = Number(value);
  }
  return size as unknown as SoakSize;
}

/** True if this release passed every phase. */
async function soak(size: SoakSize): Promise<boolean> {
  let passed = true;
  for (const [name, phase] of Object.entries(phases)) {
    const startMs = performance.now();
    let result: string;
    try {
      const measured = await phase(size, (text) => say(`    ${name}: ${text}`));
      result = `passed: ${measured}`;
    } catch (error) {
      passed = false;
      result = `FAILED: ${error instanceof Error ? error.message : error}`;
    }
    const seconds = Math.round((performance.now() - startMs) / 1_000);
    say(`${name} (${seconds} s) ${result}`);
  }
  return passed;
}

const release = `Deno ${Deno.version.deno}`;
const size = parseSize(Deno.args);
say(`${release}: ${JSON.stringify(size)}`);
const passed = await soak(size);

const warning = releaseWarning(Deno.version.deno);
if (!passed) {
  say(
    `${release} may NOT be used; list it in lib/core/net/runtime/deno_release.ts`,
  );
} else if (warning) {
  say(`${release} passed, but is listed as unfit: ${warning}`);
} else say(`${release} may be used`);
Deno.exit(passed ? 0 : 1);
