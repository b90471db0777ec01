/** A service of the pod, as its sidecar knows it. */
import {
  type LocalService,
  type LocalServiceTraits,
  ServiceType,
} from "../../proto/messages/sidecar.ts";

/** A configured or discovered service. */
export type KnownService =
  & Omit<LocalService, "traits">
  & Partial<Omit<LocalServiceTraits, "isUnhealthy">>;

/** True if stages can call the service. */
export function isCalled({ serviceType }: KnownService): boolean {
  return serviceType !== ServiceType.Source;
}
