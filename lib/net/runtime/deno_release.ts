/**
 * The Deno releases that must not be used with this package. A release that is not listed may be
 * untested: `deno task soak` shows if it can be used.
 */
import { log } from "../../base/log.ts";
import { denoVersion, thisSystem } from "../../base/platform.ts";
import { denoAdvice } from "../../base/systems.ts";

/** Releases from `from` to before `before` must not be used, for this reason. */
interface UnfitRange {
  readonly from: string;
  readonly before: string;
  readonly reason: string;
}

/** The release that this package is tested with. */
export const pinnedDenoRelease = "2.9.6";

/** In ascending order. Measured with grpc-js 1.14.7. */
const unfitRanges: readonly UnfitRange[] = [
  { from: "0.0.0", before: "2.7.0", reason: "it cannot serve grpc-js" },
  {
    from: "2.7.0",
    before: "2.9.4",
    reason: "it buffers without bound for a peer that does not read, " +
      "and leaks memory with every connection",
  },
];

/** A log message if Deno `version` is known to be unfit. Undefined for all others, and for Node.js. */
export function releaseWarning(
  version: string | undefined,
): string | undefined {
  if (version === undefined) return undefined;
  const unfit = unfitRanges.find(({ from, before }) =>
    !isOlder(version, from) && isOlder(version, before)
  );
  return unfit &&
    `Deno ${version} cannot be used with this package: ${unfit.reason}; ` +
      `use Deno ${pinnedDenoRelease}`;
}

let isLogged = false;

/**
 * Logs the warning about `version` if there is one, once per process. Each entry calls this before its work, which an
 * old Deno can end with an obscure error. It refuses nothing, because some work does pass there.
 */
export function warnAboutRelease(
  version: string | undefined = denoVersion,
): void {
  if (isLogged) return;
  const warning = releaseWarning(version);
  if (warning === undefined) return;
  isLogged = true;
  log.warn(`${warning}; ${denoAdvice(thisSystem)}`);
}

/** A release candidate is older than its release. A canary ("+") is not. */
function isOlder(version: string, than: string): boolean {
  const [a, b] = [parse(version), parse(than)];
  for (let i = 0; i < a.length; i++) {
    if (a[i] !== b[i]) return a[i]! < b[i]!;
  }
  return false;
}

function parse(version: string): readonly number[] {
  const [release = "", candidate] = version.split("+", 1)[0]!.split("-", 2);
  return [...release.split(".").map(Number), candidate === undefined ? 1 : 0];
}
