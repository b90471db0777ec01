/**
 * Keeps other users of the machine from the records, files and default grants of a router without tokens.
 * It wraps only the handlers of owner_methods.ts, so pushes take the same path as without it.
 */
import { isDeepStrictEqual } from "node:util";
import type { GetCheckpointRequest } from "../../../proto/messages/checkpoint.ts";
import type { JoinRequest } from "../../../proto/messages/cluster.ts";
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import type { Method, MethodTypes, Service } from "../../../proto/service.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { ownerKey } from "../../base/metadata_keys.ts";
import { defaultGrantIn } from "../hosting/stages/default_grants.ts";
import type { ConnectorHost } from "../hosting/stages/remote_driver.ts";
import type { PeerRuns } from "../../core/cluster/consensus/peer_runs.ts";
import { bearerOf } from "../../core/net/access/access.ts";
import { digestOf } from "../../core/net/access/owner_file.ts";
import {
  type OwnerNeed,
  ownerNeeds,
} from "../../core/net/access/owner_methods.ts";
import { isRouterSecret } from "../../core/net/access/router_secret.ts";
import {
  answerWithoutWords,
  wholeOf,
} from "../../core/net/access/answer_words.ts";
import type {
  CallContext,
  Handlers,
  ServiceHost,
} from "../../core/net/rpc/handler.ts";
import { withoutSecrets } from "../../pipelines/plan/hidden_secrets.ts";
import { checkedPlan } from "../handlers/admin/pipeline_checks.ts";
import {
  type CheckpointFacts,
  routersState,
} from "../handlers/checkpoint/routers_state.ts";
import type { OwnerToken } from "./owner_token.ts";

export interface OwnerGateParts {
  readonly token: OwnerToken;
  readonly members: Pick<PeerRuns, "hasSecretDigest">;
  readonly founders: readonly string[];
  readonly host: ConnectorHost;
  readonly state: CheckpointFacts;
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
    for (const [name, method] of Object.entries<Method>(service.methods)) {
      const handler = (handlers as Record<string, AnyHandler>)[name];
      if (handler) gated[name] = this.#gated(method, handler.bind(handlers));
    }
    this.#server.add(service, gated as Handlers<M>);
    return this;
  }

  #gated(method: Method, handler: AnyHandler): AnyHandler {
    const need = ownerNeeds.get(method.path);
    if (need === undefined) return handler;
    if (need === "for default grants") {
      return async (request, call) => {
        if (!this.#isOwner(call)) {
          await this.#refuseDefaultGrants(request as WithPipelines);
        }
        return handler(request, call);
      };
    }
    if (need === "for secrets" && method.kind === "server_stream") {
      return (request, call) => {
        const answers = () => handler(request, call) as AsyncIterable<unknown>;
        if (this.#isOwner(call) || this.#isMember(call)) return answers();
        // Any later answer can have words, and a stream can be repeated only before its first answer.
        if (call.metadata[ownerKey]) throw this.#refusalOfSecrets();
        return answersWithoutWords(method, answers());
      };
    }
    if (need === "for secrets") {
      return async (request, call) => {
        const answer = await handler(request, call) as WithPipelines;
        return this.#isOwner(call) || this.#isMember(call)
          ? answer
          : this.#hidden(method, answer, call);
      };
    }
    if (need === "for stage state") {
      return async (request, call) => {
        // The handler brings the state up to date.
        const answer = await handler(request, call);
        const { serviceId } = request as GetCheckpointRequest;
        if (routersState(this.#parts.state, serviceId)) {
          this.#requireOwnerOrMember("always", call);
        }
        return answer;
      };
    }
    if (need === "for errors") {
      return async (request, call) => {
        const answer = await handler(request, call);
        return this.#isOwnerOrMember(need, call)
          ? answer
          : answerWithoutWords(method, answer);
      };
    }
    return (request, call) => {
      const isFounder = need === "for further routers" &&
        this.#parts.founders.includes((request as JoinRequest).address);
      if (!isFounder) this.#requireOwnerOrMember(need, call);
      return handler(request, call);
    };
  }

  #requireOwnerOrMember(need: OwnerNeed, call: CallContext): void {
    if (this.#isOwnerOrMember(need, call)) return;
    if (!isRouterSecret(bearerOf(call.metadata))) {
      throw this.#parts.token.refusal("make this call");
    }
    throw new ConveyorError(
      Code.Unavailable,
      "The calling router has not answered this router at its Raft address yet",
    );
  }

  #isOwnerOrMember(need: OwnerNeed, call: CallContext): boolean {
    if (this.#isOwner(call) || this.#isMember(call)) return true;
    // A member that changes over to tokens has no secret, and sends its token.
    return need !== "always" && this.#parts.members.hasSecretDigest(undefined);
  }

  #isMember({ metadata }: CallContext): boolean {
    return this.#parts.members.hasSecretDigest(digestOf(bearerOf(metadata)));
  }

  #isOwner({ metadata }: CallContext): boolean {
    return this.#parts.token.matches(bearerOf(metadata));
  }

  /** A caller that sends the header `ownerKey` would rather fetch the token. */
  #hidden(
    method: Method,
    answer: WithPipelines,
    { metadata }: CallContext,
  ): unknown {
    const whole: WithPipelines = wholeOf(method, answer);
    const { config, pipelines } = whole;
    const hidden = {
      ...answerWithoutWords(method, whole),
      ...config && { config: withoutSecrets(config) },
      ...pipelines && { pipelines: pipelines.map(withoutSecrets) },
    };
    if (!metadata[ownerKey] || isDeepStrictEqual(hidden, whole)) return hidden;
    throw this.#refusalOfSecrets();
  }

  #refusalOfSecrets(): ConveyorError {
    return this.#parts.token.refusal("read secrets and whole errors");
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

async function* answersWithoutWords(
  method: Method,
  answers: AsyncIterable<unknown>,
): AsyncGenerator<object> {
  for await (const answer of answers) yield answerWithoutWords(method, answer);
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
