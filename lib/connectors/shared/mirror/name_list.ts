// Pure
/** Lists the objects that a message is about. */
import { listedNamesMax } from "./limits.ts";

export function listed(names: readonly string[]): string {
  const more = names.length - listedNamesMax;
  return names.slice(0, listedNamesMax).join(", ") +
    (more > 0 ? ` and ${more} more` : "");
}
