/**
 * The service grpc.health.v1.Health, for load balancers and orchestrators. The empty name means the
 * whole server. When the server drains, all services become NOT_SERVING permanently. Watches then
 * end after a last status, because an open watch would delay the drain.
 */
import {
  HealthCheckResponseServingStatus as ServingStatus,
  type HealthMethods,
} from "../../../../proto/messages/health.ts";
import { healthService } from "../../../../proto/services.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { onPortOutage, portOutage } from "../../../base/port_outages.ts";
import type { CallContext, Handlers, ServiceHost } from "./handler.ts";

/** The health of one server and of its services. */
export class Health {
  readonly #statuses = new Map<string, ServingStatus>([
    ["", ServingStatus.Serving],
  ]);
  readonly #watches = new Set<() => void>();
  #draining = false;

  /** Starts with the services `names` as serving. */
  constructor(names: readonly string[] = []) {
    for (const name of names) this.#statuses.set(name, ServingStatus.Serving);
  }

  /** Adds the health service to `server`. */
  addTo(server: ServiceHost): void {
    server.add(healthService, this.handlers());
  }

  /** The handlers of the three methods. */
  handlers(): Handlers<HealthMethods> {
    return {
      check: ({ service }) => {
        const status = this.#statusOf(service);
        if (status === undefined) {
          throw new ConveyorError(
            Code.NotFound,
            `Cannot check "${service}": this server has no such service`,
          );
        }
        return { status };
      },
      list: () => ({
        statuses: Object.fromEntries(
          [...this.#statuses.keys()].map((
            name,
          ) => [name, { status: this.#statusOf(name)! }]),
        ),
      }),
      watch: ({ service }, context) => this.#watch(service, context),
    };
  }

  /** Sets the status of one service. The name "" means the server. */
  set(name: string, serving: boolean): void {
    if (this.#draining) return;
    this.#statuses.set(
      name,
      serving ? ServingStatus.Serving : ServingStatus.NotServing,
    );
    this.#wake();
  }

  /** Sets the status of the server and all its services. */
  setAll(serving: boolean): void {
    for (const name of this.#statuses.keys()) this.set(name, serving);
  }

  /** Sets everything to NOT_SERVING permanently. */
  drain(): void {
    this.setAll(false);
    this.#draining = true;
    this.#wake();
  }

  #statusOf(name: string): ServingStatus | undefined {
    if (!this.#statuses.has(name)) return undefined;
    return portOutage() ? ServingStatus.NotServing : this.#statuses.get(name);
  }

  async *#watch(
    service: string,
    { signal }: CallContext,
  ): AsyncGenerator<{ status: ServingStatus }, void, void> {
    let sent: ServingStatus | undefined;
    while (!signal.aborted) {
      const status = this.#statusOf(service) ??
        ServingStatus.ServiceUnknown;
      if (status !== sent) {
        sent = status;
        yield { status };
      } else if (this.#draining) {
        return;
      } else {
        await this.#change(signal);
      }
    }
  }

  async #change(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const wake = (): void => resolve();
    this.#watches.add(wake);
    const stopListening = onPortOutage(wake);
    signal.addEventListener("abort", wake);
    try {
      await promise;
    } finally {
      this.#watches.delete(wake);
      stopListening();
      signal.removeEventListener("abort", wake);
    }
  }

  #wake(): void {
    for (const wake of this.#watches) wake();
  }
}
