/** The options for the registration of a service, and their checks. */
import { dialledHostForm, formOption } from "../base/address_forms.ts";
import {
  integerOption,
  requiredFunction,
  requiredObject,
  requiredString,
  timeOption,
} from "../base/options.ts";
import { parseAddress } from "../core/net/address.ts";
import type { ConnectOptions } from "../core/net/channel_options.ts";
import type { MessageInit } from "../../proto/codec.ts";
import {
  type ServiceIdentity,
  ServiceType,
} from "../../proto/messages/common.ts";
import type {
  JoinGroupRequest,
  RouterCommand,
  ServiceMetadata,
} from "../../proto/messages/registry.ts";

/** The service type for each gRPC service. */
const serviceTypes: { readonly [name: string]: ServiceType } = {
  "conveyor.source.SourceService": ServiceType.Source,
  "conveyor.transform.TransformService": ServiceType.Transform,
  "conveyor.sink.SinkService": ServiceType.Sink,
  "conveyor.lookup.LookupService": ServiceType.Lookup,
};

/** Registration of a service with a router. */
export interface RegisterOptions {
  /** Address of the router, or of several of its cluster: `http://`, `https://`, `unix:`. */
  readonly router: string | readonly string[];
  /** Identity of the service; `serviceId` and `name` are required. */
  readonly service: Omit<MessageInit<ServiceIdentity>, "serviceType"> & {
    readonly serviceId: string;
    readonly name: string;
  };
  /** Labels and other data. Pipelines select services by their labels. @default {} */
  readonly metadata?: MessageInit<ServiceMetadata>;
  /**
   * For a pulled source: the id under which its records count, the same for all replicas. The
   * router pulls each partition from one replica, and the others are on standby. Without it each
   * service is its own source.
   * @default `service.serviceId`
   */
  readonly sourceId?: string;
  /** The group that the service joins after each registration, to get partitions. @default none */
  readonly group?: Omit<MessageInit<JoinGroupRequest>, "serviceId"> & {
    readonly groupId: string;
  };
  /** Host that the router dials. @default the host of `address`, if it names one */
  readonly host?: string;
  /** Port that the router dials. @default the port that the server listens on */
  readonly port?: number;
  /** Whether the router dials with TLS. @default true if the service has TLS */
  readonly useTls?: boolean;
  /** Time between heartbeats, in ms. @default 5000 */
  readonly heartbeatIntervalMs?: number;
  /**
   * Connection to the router. If `connectTimeoutMs` is not set, the service waits for its router.
   * @default {}
   */
  readonly connect?: ConnectOptions;
  /**
   * Called with commands of the router: drain, resume, partitions to release or to
   * take over. Commands come one at a time, in order, after health has changed for a drain or
   * resume. Errors go to `onError`. The signal aborts when the service closes.
   * @default only health changes
   */
  readonly onCommand?: (
    command: RouterCommand,
    signal: AbortSignal,
  ) => void | Promise<void>;
}

export interface ResolvedRegisterOptions extends RegisterOptions {
  readonly serviceType: ServiceType;
  readonly heartbeatIntervalMs: number;
}

/** Checks `options` and fills in the defaults. `service` is the full name of the gRPC service. */
export function resolveRegisterOptions(
  options: RegisterOptions,
  service: string,
): ResolvedRegisterOptions {
  requiredObject("register", options);
  for (const router of routersOf(options)) {
    parseAddress(router, "register.router");
  }
  requiredString("register.service.serviceId", options.service?.serviceId);
  requiredString("register.service.name", options.service.name);
  if (options.group !== undefined) {
    requiredString("register.group.groupId", options.group?.groupId);
  }
  if (options.host !== undefined) {
    formOption("register.host", options.host, dialledHostForm);
  }
  integerOption("register.port", options.port, 0, 1, 65_535);
  if (options.onCommand !== undefined) {
    requiredFunction("register.onCommand", options.onCommand);
  }
  const heartbeatIntervalMs = timeOption(
    "register.heartbeatIntervalMs",
    options.heartbeatIntervalMs,
    5_000,
  );
  const serviceType = serviceTypes[service] ?? ServiceType.Unspecified;
  return { ...copyOfRegister(options), serviceType, heartbeatIntervalMs };
}

/** As `{ ...options }`, but a method `onCommand` of a class stays, and keeps its `this`. */
export function copyOfRegister(options: RegisterOptions): RegisterOptions {
  const { onCommand } = options;
  return typeof onCommand === "function"
    ? { ...options, onCommand: onCommand.bind(options) }
    : { ...options };
}

export function routersOf(
  { router }: Pick<RegisterOptions, "router">,
): readonly string[] {
  return typeof router === "string" ? [router] : router;
}
