/** Turns away the calls that a router means for a service that had this address before. */
import {
  type Method,
  type MethodTypes,
  rawMethod,
  type Service,
} from "../../proto/service.ts";
import {
  lookupService,
  sinkService,
  sourceService,
  transformService,
} from "../../proto/services.ts";
import { Code, ConveyorError } from "../base/errors.ts";
import type {
  CallContext,
  Handlers,
  ServiceHost,
} from "../core/net/rpc/handler.ts";
import {
  callForOther,
  encodedName,
  serviceHeader,
} from "../core/net/service_header.ts";

type AnyHandler = (input: unknown, call: CallContext) => unknown;
type AnyService = Service<Record<string, MethodTypes>>;

const roles = [sourceService, transformService, lookupService, sinkService];

/** Adds services to the server of a registered service, each with the check of the header. */
export class OwnCalls implements ServiceHost {
  readonly #server: ServiceHost;
  readonly #name: string;
  readonly #encodedName: string;

  constructor(server: ServiceHost, name: string) {
    this.#server = server;
    this.#name = name;
    this.#encodedName = encodedName(name);
  }

  /** A missing method checks the header too, because a router believes UNIMPLEMENTED. */
  add<M extends { readonly [P in keyof M]: MethodTypes }>(
    service: Service<M>,
    handlers: Handlers<M>,
  ): this {
    const methods: Record<string, Method> = {};
    const checked: Record<string, AnyHandler> = {};
    for (const [name, method] of Object.entries<Method>(service.methods)) {
      const own = (handlers as Record<string, AnyHandler | undefined>)[name];
      const handler = own ?? unimplemented(name);
      methods[name] = own ? method : rawMethod(method);
      checked[name] = (input, call) => {
        this.#check(call);
        return handler(input, call);
      };
    }
    this.#server.add(
      { name: service.name, methods } as AnyService,
      checked as Handlers<Record<string, MethodTypes>>,
    );
    return this;
  }

  /** The service that had this address can have any role. */
  addOtherRoles(ownRole: string): void {
    for (const role of roles) {
      if (role.name !== ownRole) this.add(role as AnyService, {});
    }
  }

  #check({ metadata }: CallContext): void {
    const called = metadata[serviceHeader]?.[0];
    if (called === undefined || called === this.#encodedName) return;
    throw callForOther(this.#name);
  }
}

function unimplemented(method: string): AnyHandler {
  return () => {
    throw new ConveyorError(
      Code.Unimplemented,
      `The server does not implement the method ${method}`,
    );
  };
}
