/** Finds the jobs that a word on the command line names. */
import type { Job } from "./job_list.ts";

type Choice = (job: Job) => boolean;

const isSlowFile: Choice = ({ tier, name, command }) =>
  tier !== "quick" && (command?.includes(`tests/${name}_test.ts`) ?? true);
const matching = (pattern: RegExp): Choice => ({ name }) => pattern.test(name);

/** The suites and the parts of `.ci/run` that a released manual names. */
export const releasedNames: ReadonlyMap<string, Choice> = new Map([
  ["clusters", (job) => isSlowFile(job) && job.servers.length === 0],
  ["connectors", (job) => isSlowFile(job) && job.servers.length > 0],
  ["extra", (job) => isSlowFile(job) && job.tier !== "gate"],
  ["faults", matching(/^(kills\/(flow|once|raft|moves)|sim\/cluster)$/)],
  ["releases", matching(/^(update|releases|connectors\/releases)\b/)],
  ["wire", matching(/^(wire|fuzz)\//)],
  ["long-tests", matching(/^(connectors|contract|integration)\b.*\+/)],
  ["long-mysql", matching(/^(?!kills)(?=.*\+).*(mysql|mariadb)/)],
  ["long-kills", matching(/^(kills\/(?!mirror)|fuzz\/calls|soak)/)],
  ["long-mirrors", matching(/^kills\/mirror\/(postgres|kinds)/)],
  ["long-mysql-mirrors", matching(/^kills\/mirror\/(mysql|mariadb)/)],
  ["long-sim", matching(/^(sim|mutants)\//)],
]);

/** The job of this name, or else all jobs that have the word in their name. */
export function jobsNamed<J extends Job>(
  jobs: readonly J[],
  word: string,
): J[] {
  const exact = jobs.find(({ name }) => name === word);
  const choice = releasedNames.get(word) ?? (({ name }) => name.includes(word));
  return exact ? [exact] : jobs.filter(choice);
}
