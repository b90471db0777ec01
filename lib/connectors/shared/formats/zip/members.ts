/** Chooses the members of a zip that have data. */
import { quote } from "../../../../base/errors.ts";
import { textPattern } from "../../../../core/topology/text_pattern.ts";
import { DamagedFile, type ReadOptions } from "../format.ts";
import { hasRecords } from "../format_probe.ts";
import { isLeftover } from "../lake_names.ts";
import type { Archive, Member } from "./archive.ts";

/** Hidden names, and what macOS, Windows and Excel leave beside data. */
const ofDesktop = /^(\.(?!\.?$)|(__MACOSX|Thumbs\.db|desktop\.ini)$)/i;
/** The texts that come with a download. `licenses.csv` is data. */
const ofPublisher =
  /(^|\/)(([^/]*[-_ ])?read[-_ ]?me([-_ ][^/.]*)?|licen[cs]e|copying)(\.(txt|md|rst|pdf|html?|rtf|docx?))?$/i;
/** A register of licences has such a name too. */
const mayBeRegister = /(^|\/)(licen[cs]e|copying)(\.txt)?$/i;
const ofDocument = /\.(md|rst|pdf|html?|rtf|docx?|odt|png|jpe?g|gif)$/i;

/** False for a folder, and for the leftover of a job. */
export function isOwnFile({ name }: Member): boolean {
  return !name.endsWith("/") &&
    !name.split("/").some((each) => isLeftover(each));
}

/** Throws DamagedFile if the option `members` matches nothing. */
export async function dataMembers(
  { members }: Archive,
  options: ReadOptions,
  startOf: (member: Member) => Promise<Uint8Array>,
): Promise<ReadonlySet<Member>> {
  const files = members.filter(isOwnFile).filter(({ name }) =>
    !name.split("/").some((each) => ofDesktop.test(each))
  );
  if (options.members) return matching(files, options.members);
  const data = files.filter(({ name }) => !ofPublisher.test(name));
  const lacksData = data.length > 0 &&
    data.every(({ name }) => ofDocument.test(name));
  for (const member of files.filter(({ name }) => mayBeRegister.test(name))) {
    if (lacksData || hasRecords(await startOf(member), options)) {
      data.push(member);
    }
  }
  return new Set(data.length > 0 ? data : files);
}

/** A name after "/" is exact, so it matches in no subfolder. */
function matching(
  files: readonly Member[],
  patterns: readonly string[],
): ReadonlySet<Member> {
  const tests = patterns.map(textPattern);
  const chosen = files.filter(({ name }) =>
    patterns.includes(`/${name}`) ||
    tests.some((test) => test(name) || test(name.replace(/.*\//s, "")))
  );
  if (chosen.length > 0 || files.length === 0) return new Set(chosen);
  throw new DamagedFile(
    `no member matches "members"; the first one is ${quote(files[0]!.name)}`,
  );
}
