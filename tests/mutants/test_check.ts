/** Checks that the test of a mutant passes without its bug, and fails with it. */
import type { Copy } from "./copy.ts";
import { type Mutant, testFileOf, type Verdict } from "./mutant.ts";

/** The name and the error of a failed test or step. A file that does not load has no such lines. */
const failedTest = /^(.+) => \S+:\d+:\d+\nerror: (.*)/m;
/** Such an error shows a mistake in the edit, also if a router's process reports it. */
const brokenCode =
  /ReferenceError|error: SyntaxError.*\n *\||Module not found|does not provide an export/;

export async function checkByTest(
  copy: Copy,
  mutant: Mutant,
): Promise<Verdict> {
  const { edits, filter, args = [] } = mutant, file = testFileOf(mutant);
  const command = [
    ...["test", "-A", "--no-check", "--fail-fast", file],
    ...filter ? ["--filter", filter] : [],
    ...["--", ...args],
  ];
  const missed = (why: string): Verdict => ({
    isCaught: false,
    text: `by ${file}: ${why}`,
  });

  const sound = await copy.runSound(command);
  if (!sound.passed) return missed(`it fails without the bug\n${sound.output}`);
  if (/^ok \| 0 passed/m.test(sound.output)) {
    return missed(`no test has run\n${sound.output}`);
  }
  const { passed, output } = await copy.run(command, edits);
  if (passed) return missed("it passes with the bug");
  const [, test, error] = failedTest.exec(output) ?? [];
  return test && !brokenCode.test(output)
    ? { isCaught: true, text: `${test}: ${error}` }
    : missed(`the run breaks with the bug\n${output}`);
}
