/** Options that name a place on the router's disk. */
import { thisSystem } from "../../../base/platform.ts";
import { type System, withSlashes } from "../../../base/systems.ts";
import type { Option } from "../contract/option.ts";

/** On Windows, the rule of `option` and the driver get "/" for each "\", so they know only one form of a path. */
export function pathOption(
  option: Option<string>,
  system: System = thisSystem,
): Option<string> {
  const slashed = (value: unknown) =>
    typeof value === "string" && !/^https?:\/\//i.test(value)
      ? withSlashes(value, system)
      : value;
  return {
    ...option,
    read: (value, path, faults) => option.read(slashed(value), path, faults),
  };
}
