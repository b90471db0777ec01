/**
 * Keeps other users of the machine from the records, files and default grants of a router without tokens.
 * It wraps only the handlers of owner_methods.ts, so pushes take the same path as without it.
 */
import { isDeepStrictEqual } from "node:util";
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import type { Method, MethodTypes, Service } from "../../../proto/service.ts";
import { ownerKey } from "../../base/metadata_keys.ts";
import { defaultGrantIn } from "../../hosting/stages/default_grants.ts";
import type { ConnectorHost } from "../../hosting/stages/remote_driver.ts";
import {
  isRouterProof,
  type RouterPlace,
} from "../../metadata/consensus/other_routers.ts";
import { bearerOf } from "../../net/access/access.ts";
import { ownerNeeds } from "../../net/access/owner_methods.ts";
import type {
  CallContext,
  Handlers,
  ServiceHost,
} from "../../net/rpc/handler.ts";
import { withoutSecrets } from "../../plan/hidden_secrets.ts";
import { checkedPlan } from "../handlers/pipeline_checks.ts";
import type { OwnerToken } from "./owner_token.ts";

export interface OwnerGateParts {
  readonly token: OwnerToken;
  readonly place: RouterPlace;
  readonly host: ConnectorHost;
}

type AnyHandler = (request: unknown, call: CallContext) => unknown;

/** The fields in which requests and answers have pipelines. */
interface WithPipelines {
  readonly config?: PipelineConfig | undefined;
  readonly apply?: readonly PipelineConfig[];
  readonly pipelines?: readonly PipelineConfig[];
}

export class OwnerGate implements ServiceHost {
  readonly #server: ServiceHost;
  readonly #parts: OwnerGateParts;

  constructor(server: ServiceHost, parts: OwnerGateParts) {
    this.#server = server;
    this.#parts = parts;
  }

  add<M extends { readonly [P in keyof M]: MethodTypes }>(
    service: Service<M>,
    handlers: Handlers<M>,
  ): this {
    const gated: Record<string, AnyHandler> = {};
    for (const [name, { path }] of Object.entries<Method>(service.methods)) {
      const handler = (handlers as Record<string, AnyHandler>)[name];
      if (handler) gated[name] = this.#gated(path, handler.bind(handlers));
    }
    this.#server.add(service, gated as Handlers<M>);
    return this;
  }

  #gated(path: string, handler: AnyHandler): AnyHandler {
    const need = ownerNeeds.get(path);
    if (need === undefined) return handler;
    if (need === "for default grants") {
      return async (request, call) => {
        if (!this.#isOwner(call)) {
          await this.#refuseDefaultGrants(request as WithPipelines);
        }
        return handler(request, call);
      };
    }
    if (need === "for secrets") {
      return async (request, call) => {
        const answer = await handler(request, call) as WithPipelines;
        return this.#isOwner(call) ? answer : this.#hidden(answer, call);
      };
    }
    return (request, call) => {
      const isRouter = this.#hasOtherRouters && (need === "while alone" ||
        isRouterProof(this.#parts.place, bearerOf(call.metadata)));
      if (isRouter || this.#isOwner(call)) return handler(request, call);
      throw this.#parts.token.refusal("make this call");
    };
  }

  get #hasOtherRouters(): boolean {
    const { nodeId, replicated: { metadata } } = this.#parts.place;
    return metadata.members.some(({ id, removed }) =>
      !removed && id !== nodeId
    );
  }

  #isOwner({ metadata }: CallContext): boolean {
    return this.#parts.token.matches(bearerOf(metadata));
  }

  /** A caller that sends the header `ownerKey` would rather fetch the token. */
  #hidden(answer: WithPipelines, { metadata }: CallContext): WithPipelines {
    const { config, pipelines } = answer;
    const hidden = {
      ...answer,
      ...config && { config: withoutSecrets(config) },
      ...pipelines && { pipelines: pipelines.map(withoutSecrets) },
    };
    if (!metadata[ownerKey] || isDeepStrictEqual(hidden, answer)) return hidden;
    throw this.#parts.token.refusal("read the secrets of a pipeline");
  }

  async #refuseDefaultGrants(
    { config, apply = [] }: WithPipelines,
  ): Promise<void> {
    const { token, host } = this.#parts;
    for (const each of config ? [config] : apply) {
      const plan = validPlan(each);
      const action = plan && await defaultGrantIn(plan, host);
      if (action) throw token.refusal(action);
    }
  }
}

/** The handler refuses an invalid pipeline in its own way. */
function validPlan(
  config: PipelineConfig,
): ReturnType<typeof checkedPlan> | undefined {
  try {
    return checkedPlan(config);
  } catch {
    return undefined;
  }
}
