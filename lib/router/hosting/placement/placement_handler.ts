/** StagePlacement: checks, steps, calls and dedupe keys for the other routers. */
import type {
  PlacedConnector,
  StagePlacementMethods,
} from "../../../../proto/messages/placement.ts";
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import { inTime } from "../../../base/pause.ts";
import { specOf } from "../../../connectors/connectors.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { storedConfig } from "../../../core/cluster/state/pipeline_outline.ts";
import type { Handlers } from "../../../core/net/rpc/handler.ts";
import { Plan } from "../../../pipelines/plan/plan.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import { runStep } from "../stages/hosted_connector.ts";
import type { HostedStages } from "../stages/hosted_stages.ts";
import type { ConnectorHost, ConnectorStage } from "../stages/remote_driver.ts";
import { connectorStepMs } from "../limits.ts";
import { ownSharers } from "./cluster_check.ts";
import { seesMark } from "./folder_marks.ts";
import type { KeyExchange } from "./key_exchange.ts";
import { askMs } from "./limits.ts";
import type { OtherKeys } from "./other_keys.ts";
import { placedSteps } from "./placed_step.ts";
import { checkStages } from "./stage_checks.ts";
import { lackOf } from "./stage_needs.ts";
import type { StageRelay } from "./stage_relay.ts";

export interface PlacementParts {
  readonly replicated: ReplicatedState;
  readonly host: ConnectorHost;
  readonly hosted: HostedStages;
  readonly relay: StageRelay;
  readonly keys: KeyExchange;
  readonly otherKeys: OtherKeys;
}

export type PlacementHandlers = Omit<
  Required<Handlers<StagePlacementMethods>>,
  "reserveRate" | "getGroupCalls"
>;

export function placementHandlers(
  { replicated, host, hosted, relay, keys, otherKeys }: PlacementParts,
): PlacementHandlers {
  return {
    async checkStages(request) {
      const config = storedConfig(request.config);
      if (!config?.id) {
        throw invalidArgument("config", "must be a pipeline", request.config);
      }
      const before = replicated.state.pipelines.get(config.id);
      const plan = new Plan(config);
      return {
        stages: await checkStages(plan, before && storedPlan(before), host),
      };
    },
    findSharers: async (connector) => ({
      nodeIds: await ownSharers(stageOf(connector), host),
    }),
    seeMark: async ({ connector, mark }) => ({
      isSeen: await seesMark(stageOf(connector), mark, host),
    }),
    async runStep({ connector, step, argument, timeoutMs }) {
      const name = placedSteps.find((each) => each === step);
      if (name === undefined) {
        throw invalidArgument(
          "step",
          `must be one of ${placedSteps.join(", ")}`,
          step,
        );
      }
      const stage = stageOf(connector), lack = await lackOf(stage, host);
      if (lack) throw new ConveyorError(Code.Unimplemented, lack);
      const value = argument === "" ? undefined : JSON.parse(argument);
      const ms = Math.min(timeoutMs || Infinity, connectorStepMs);
      return {
        result: JSON.stringify(await runStep(host, stage, name, value, ms)),
      };
    },
    callStage: (request, { signal }) =>
      relay.answer(request, signal, hosted, host),
    async *getKeys(request) {
      for (const entries of keys.tableOf(request)?.copies() ?? []) {
        yield { entries };
      }
    },
    claimKeys(request) {
      if (!request.arrived) return otherKeys.answer(request);
      keys.take(request, request.arrived);
      // Without this field, a router of the last release offers all its keys at its stop.
      return { hasArrivedKeys: true };
    },
    async fetchKeys({ nodeId }, { signal }) {
      // The caller may have registered just now.
      await inTime(askMs, replicated.upToDate(signal).catch(() => {}));
      await keys.fetchFrom([nodeId]);
      return {};
    },
  };
}

function stageOf(connector: PlacedConnector | undefined): ConnectorStage {
  const stage = { ...connector, kind: "connector" } as ConnectorStage;
  if (["source", "sink", "lookup"].includes(stage.role) && specOf(stage)) {
    return stage;
  }
  throw invalidArgument(
    "connector",
    "must name a connector and its role",
    connector?.name,
  );
}
