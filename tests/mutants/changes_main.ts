// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Measures the tests of the files that skip records: `deno task sim changes [--seed 1 --count 60 --only FILE:LINE]`
 * makes drawn small changes, one at a time. Exits with 1 if the tests find fewer than nine of ten.
 */
import { Chance } from "../simulation/chance.ts";
import { count, readFlags } from "../simulation/sim_flags.ts";
import { Copy } from "./copy.ts";
import { type Subject, subjects } from "./skipping_files.ts";
import {
  type SmallChange,
  smallChangesIn,
  withChange,
} from "./small_changes.ts";

const foundShareMin = 0.9;
/** A change can make a test endless. It counts as found after so many times the usual duration. */
const slowdownMax = 4;

const flags = readFlags(Deno.args, { seed: "1", count: "60", only: "" });
const sourceOf = (file: string) =>
  Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url));
const all = subjects.flatMap((subject) =>
  subject.files.flatMap((file) => smallChangesIn(file, sourceOf(file)))
    .map((change) => ({ subject, change }))
).filter(({ change }) =>
  `${change.file}:${change.line}`.includes(`${flags["only"]}`)
);
const drawn = new Chance(count(flags, "seed", 0), "changes").shuffled(all)
  .slice(0, count(flags, "count", 1));

async function isFound(
  copy: Copy,
  { tests }: Subject,
  change: SmallChange,
): Promise<boolean> {
  const { file } = change, from = sourceOf(file);
  const edits = [{ file, from, to: withChange(from, change) }];
  for (const paths of tests) {
    const command = ["test", "-A", "--no-check", "--fail-fast", ...paths];
    const sound = await copy.runSound(command);
    if (!sound.passed) {
      throw new Error(`A test fails without a change:\n${sound.output}`);
    }
    const secondsMax = Math.ceil(30 + slowdownMax * sound.seconds);
    const { passed, output } = await copy.run(command, edits, secondsMax);
    if (/error: SyntaxError.*\n *\|/.test(output)) {
      throw new Error(`The change is no valid code:\n${output}`);
    }
    if (!passed) return true;
  }
  return false;
}

using copy = Copy.make();
let found = 0;
for (const { subject, change } of drawn) {
  const { file, line, from, to } = change;
  const isIt = await isFound(copy, subject, change);
  if (isIt) found++;
  console.log(`${isIt ? "found " : "MISSED"} ${file}:${line}`);
  if (!isIt) console.log(`  - ${from.trim()}\n  + ${to.trim()}`);
}
console.log(
  `The tests found ${found} of ${drawn.length} changes, drawn from ${all.length}`,
);
Deno.exitCode = found >= foundShareMin * drawn.length ? 0 : 1;
