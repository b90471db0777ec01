/**
 * Names the services of this pod in their calls, if they have registered too. The name of any other service is only
 * the sidecar's word for it, which the service need not know.
 */
import type { LocalService, PodReplica } from "../../proto/messages/sidecar.ts";
import { CalledName } from "../core/replicas/called_name.ts";

type PodService = Pick<LocalService, "serviceName" | "localEndpoint">;

export class RegisteredNames {
  /** By local endpoint, and then by name. */
  #names: Map<string, Map<string, CalledName>> = new Map();

  of(name: string, localEndpoint: string): CalledName | undefined {
    return this.#names.get(localEndpoint)?.get(name);
  }

  /**
   * `own` is what the cluster lists for this pod. A service keeps its name when its registration ends, because another
   * service may get its port just then.
   */
  set(services: readonly PodService[], own: readonly PodReplica[]): void {
    const names = new Map<string, Map<string, CalledName>>();
    for (const service of services) {
      const { serviceName, localEndpoint } = service;
      const called = this.of(serviceName, localEndpoint) ??
        this.#registered(service, own);
      if (called === undefined) continue;
      const byName = names.get(localEndpoint) ?? new Map();
      names.set(localEndpoint, byName.set(serviceName, called));
    }
    this.#names = names;
  }

  #registered(
    { serviceName: name, localEndpoint }: PodService,
    own: readonly PodReplica[],
  ): CalledName | undefined {
    const url = own.find(({ service }) =>
      service!.serviceName === name && service!.localEndpoint === localEndpoint
    )?.registeredUrl;
    return url ? new CalledName(name) : undefined;
  }
}
