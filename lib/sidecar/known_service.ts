/** A service of the pod, as its sidecar knows it. */
import {
  type LocalService,
  type LocalServiceTraits,
  ServiceType,
} from "../../proto/messages/sidecar.ts";

/** A configured or discovered service. */
export interface KnownService
  extends
    Omit<LocalService, "traits">,
    Partial<Omit<LocalServiceTraits, "isUnhealthy">> {
  /** Whether the service has another name too, as this one may also belong to other services. */
  readonly isAlias?: boolean;
}

/** True if stages can call the service. */
export function isCalled({ serviceType }: KnownService): boolean {
  return serviceType !== ServiceType.Source;
}
