/** Matches the selector of a source stage against a source. */
import type { ServiceSelection } from "../../topology/types.ts";
import type { RegisteredSource } from "../ports.ts";

/**
 * True if a source stage with this selector accepts records of `sourceId`. It names the source id, or it selects the
 * registered service with this id.
 */
export function takesSource(
  selector: ServiceSelection,
  sourceId: string,
  registered: RegisteredSource | undefined,
): boolean {
  const { serviceName, groupId, labels } = selector;
  if (serviceName === sourceId && groupId === "" && labels.size === 0) {
    return true;
  }
  if (registered === undefined) return false;
  if (serviceName === "" && groupId === "" && labels.size === 0) return false;
  if (
    serviceName !== "" && serviceName !== registered.name &&
    serviceName !== sourceId
  ) return false;
  if (groupId !== "" && !registered.groupIds.has(groupId)) return false;
  return [...labels].every(([name, value]) =>
    registered.labels.get(name) === value
  );
}
