/** A mutant is a bug that is planted in a copy of the source, to show that the tests find it. */

/** One text in one file, and its replacement. */
export interface Edit {
  /** The path from the root of the repository. */
  readonly file: string;
  /** This text must occur once in the file. */
  readonly from: string;
  readonly to: string;
}

export interface Mutant {
  /** The part of the product, and what it does wrong. */
  readonly name: string;
  readonly edits: readonly Edit[];
  /** The test file that catches the bug, without "tests/" and "_test.ts". */
  readonly job: string;
  /** A part of the catching test's name. The other tests of the file are left out. */
  readonly filter?: string;
  /** Arguments that leave out other steps, such as "sink outage". */
  readonly args?: readonly string[];
}

/** The result of one check of a mutant. */
export interface Verdict {
  readonly isCaught: boolean;
  /** What has caught the bug, or why nothing has. */
  readonly text: string;
}

export function testFileOf({ job }: Mutant): string {
  return `tests/${job}_test.ts`;
}
