/**
 * `--service NAME=URL` calls the services of a pipeline at given addresses, without an edit of its file.
 * With `--service price=http://127.0.0.1:50061`:
 *
 *   { id: a, transform: price }                    gets the URL, and its calls keep the name "price"
 *   { id: price, transform: pricing }              gets it by its id, unless a stage has the service "price"
 *   { id: price, transform: { url: X, token: T } } gets it in place of X, and never sends T there
 */
import {
  LoadBalanceStrategy,
  type Stage,
  StageType,
} from "../../../../proto/messages/router.ts";
import { invalidArgument, notAccepted, quote } from "../../../base/errors.ts";
import { foundFolder } from "../../../core/net/access/access_folder.ts";
import { type Address, parseAddress } from "../../../core/net/address.ts";
import { serviceName } from "../../../core/net/tls/server_names.ts";
import { routesByPartition } from "../../../core/topology/partition_settings.ts";
import type { CompiledStage } from "../../../core/topology/types.ts";
import type { FilePipeline } from "../../../pipelines/files/pipeline_file.ts";
import type { Flags } from "../../arguments/flags.ts";

const flag = "--service";

export class ServiceUrls {
  readonly #given: Map<string, Address> = new Map();
  /** The names that the pipelines so far would take. */
  readonly #known: Set<string> = new Set();
  readonly #callsEnds: boolean;

  /** A trial takes the place of sources and sinks, so it accepts their names, and leaves their stages alone. */
  constructor(flags: Flags, use: "trial" | "job") {
    this.#callsEnds = use === "job";
    for (const text of flags.texts("service")) {
      const [, name, url] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
      if (name === undefined) {
        throw invalidArgument(flag, "must be NAME=URL", text);
      }
      if (this.#given.has(name)) {
        throw notAccepted(flag, `it has ${quote(name)} more than once`);
      }
      this.#given.set(name, parseAddress(url!, `${flag} ${name}`));
    }
  }

  /** The pipeline with the given addresses. */
  applyTo(pipeline: FilePipeline): FilePipeline {
    if (this.#given.size === 0) return pipeline;
    const callers = pipeline.plan.pipeline!.stages.filter(callsService);
    const services = new Set(callers.map(serviceNameOf));
    const stages = [...pipeline.config.stages];
    for (const caller of callers) {
      const { id, index, kind } = caller;
      const names = [serviceNameOf(caller), services.has(id) ? "" : id]
        .filter((name) => name !== "");
      for (const name of names) this.#known.add(name);
      const name = names.findLast((name) => this.#given.has(name));
      const isEnd = kind === "source" || kind === "sink";
      if (name === undefined || isEnd && !this.#callsEnds) continue;
      stages[index] = withAddress(stages[index]!, this.#given.get(name)!);
    }
    const plan = pipeline.plan.withStages(stages);
    const { faults } = plan;
    if (faults.length > 0) throw pipeline.refusal(faults);
    return { ...pipeline, plan, config: plan.config };
  }

  /** Throws InvalidArgument for a name that no pipeline has, which is most likely misspelt. */
  requireKnown(): void {
    const name = this.#given.keys().find((name) => !this.#known.has(name));
    if (name === undefined) return;
    const known = Array.from(this.#known, (each) => quote(each)).join(", ");
    const rule = known === ""
      ? "needs a stage that calls a service"
      : `must name a service or its stage: ${known}`;
    throw invalidArgument(flag, rule, name);
  }
}

function callsService(stage: CompiledStage): boolean {
  const isPulled = stage.kind === "sink" && stage.delivery === "pull";
  return !stage.selector.hosted && !isPulled;
}

/** Empty for a stage that selects by labels or by a group, or has an address without a name. */
function serviceNameOf({ selector }: CompiledStage): string {
  return selector.address?.name ?? selector.serviceName;
}

/** The stage keeps its lanes, and so the order of its records. */
function withAddress(stage: Stage, { url, tls }: Address): Stage {
  const { serviceSelector, address, ...rest } = stage;
  const hasOurCertificate = tls && foundFolder("operator") !== undefined;
  const hasBalance = stage.stageType !== StageType.Source;
  const balance = routesByPartition(stage)
    ? LoadBalanceStrategy.ConsistentHash
    : (address ?? serviceSelector)!.loadBalance;
  return {
    ...rest,
    ...!address && { autoParallelism: stage.autoParallelism ?? false },
    address: {
      url,
      token: "",
      ...hasOurCertificate &&
        { tls: { ca: "", cert: "", key: "", serverName: serviceName } },
      name: address?.name ?? serviceSelector!.serviceName,
      loadBalance: hasBalance ? balance : 0,
      partitions: address?.partitions ?? 0,
    },
  };
}
