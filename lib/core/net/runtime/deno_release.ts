/**
 * The Deno releases that must not be used with this package. A release that is not listed may be
 * untested: `deno task soak` shows if it can be used.
 */
import {
  isOlderRelease,
  pinnedDenoRelease,
} from "../../../base/deno_releases.ts";
import { log } from "../../../base/log.ts";
import { denoVersion, thisSystem } from "../../../base/platform.ts";
import { denoAdvice } from "../../../base/systems.ts";

/** Releases from `from` to before `before` must not be used, for this reason. */
interface UnfitRange {
  readonly from: string;
  readonly before: string;
  readonly reason: string;
}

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
    !isOlderRelease(version, from) && isOlderRelease(version, before)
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
