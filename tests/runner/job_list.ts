/** Reads `tests/jobs.txt`, whose first lines explain its columns. */

export const listPath = "tests/jobs.txt";

const tiers = ["quick", "gate", "all", "long"] as const;
export type Tier = typeof tiers[number];

export interface Job {
  readonly name: string;
  readonly tier: Tier;
  readonly lanes: number;
  readonly seconds: number;
  /** Names of scripts in `.ci/servers`. */
  readonly servers: readonly string[];
  /** A line for bash. Undefined if the job runs the test files below its name. */
  readonly command: string | undefined;
}

const jobLine =
  /^(\w+) +([1-9]) +(\d+) +([\w/+.-]+)(?: \[([\w ]+)\])?(?:: (.+))?$/;

export function readJobs(): Job[] {
  return parseJobs(Deno.readTextFileSync(listPath));
}

export function parseJobs(text: string): Job[] {
  return text.split("\n").flatMap((line, at) => {
    if (/^(#|$)/.test(line)) return [];
    const [, word, lanes, seconds, name, servers, command] =
      jobLine.exec(line) ?? [];
    const tier = tiers.find((it) => it === word);
    if (tier === undefined) {
      throw new Error(
        `Line ${at + 1} of ${listPath} must be "${
          tiers.join("|")
        } LANES SECONDS NAME [SERVERS]: COMMAND", not "${line}"`,
      );
    }
    return {
      name: name!,
      tier,
      lanes: Number(lanes),
      seconds: Number(seconds),
      servers: servers?.split(" ") ?? [],
      command,
    };
  });
}
