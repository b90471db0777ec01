/** Checks the connectors, functions and addresses of a pipeline on this router, against their servers. */
import type { StageCheck } from "../../../../proto/messages/placement.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  quote,
} from "../../../base/errors.ts";
import type {
  SourceTables,
  StageName,
} from "../../../connectors/shared/contract/contract.ts";
import { HostedFunction } from "../../../functions/hosted_function.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import {
  type AddressStage,
  type ServiceStage,
  serviceStages,
} from "../../../pipelines/plan/checks/address_checks.ts";
import { ownSinks } from "../../../pipelines/plan/checks/edge_checks.ts";
import {
  holdsPort,
  type HostedStage,
  hostedStages,
} from "../../../pipelines/plan/hosted_stages.ts";
import {
  mirrorSource,
  sinksBehind,
} from "../../../pipelines/plan/mirror_paths.ts";
import { readsSnapshot } from "../../../pipelines/plan/checks/snapshot_checks.ts";
import {
  isNamedFor,
  placingOf,
  Presence,
} from "../../../pipelines/plan/placement.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import type { FunctionSettings } from "../../../core/topology/types.ts";
import { AddressedService } from "../addresses/addressed_service.ts";
import { requireGranted } from "../stages/default_grants.ts";
import { MissingGrant } from "../stages/grants.ts";
import { runStep } from "../stages/hosted_connector.ts";
import type { ConnectorHost, ConnectorStage } from "../stages/remote_driver.ts";
import { withRelated } from "../../../base/related.ts";
import { wholeFlags } from "./grant_lack.ts";
import { lackOf, presenceOf } from "./stage_needs.ts";
import { configValues } from "../stages/secrets.ts";

/** These errors last until someone changes the pipeline, the router's flags or the server. */
const refusals: ReadonlySet<Code> = new Set([
  Code.FailedPrecondition,
  Code.InvalidArgument,
  Code.NotFound,
  Code.PermissionDenied,
  Code.Unauthenticated,
]);

const onlyOnce =
  'A "snapshot" or a set of files reads its tables only once. Run the pipeline with "conveyor once", or use a mirror to follow a database';

/** `before` is the version that the plan replaces. Stages that name only other routers are left out. */
export function checkStages(
  plan: Plan,
  before: Plan | undefined,
  host: ConnectorHost,
): Promise<StageCheck[]> {
  return Promise.all(
    [...hostedStages(plan), ...serviceStages(plan)]
      .filter(({ stageId }) =>
        host.local ||
        isNamedFor(placingOf(plan, stageId, host.peers?.history), host.nodeId)
      )
      .map((stage) => checkStage(plan, before, stage, host)),
  );
}

/** The tables of a mirror's source. The check of that source reports why it does not answer. */
export async function tablesFor(
  plan: Plan,
  { stageId }: ConnectorStage,
  host: ConnectorHost,
): Promise<SourceTables | undefined> {
  const sourceId = mirrorSource(plan, stageId);
  const source = hostedStages(plan).find((each) => each.stageId === sourceId);
  if (source?.kind !== "connector") return undefined;
  return await runStep(host, source, "tables").catch(() => undefined);
}

async function checkStage(
  plan: Plan,
  before: Plan | undefined,
  stage: HostedStage | ServiceStage,
  host: ConnectorHost,
): Promise<StageCheck> {
  const { stageId } = stage;
  const inCluster = (host.peers?.members.length ?? 0) > 1;
  // No router can pass the calls to a service on to another one.
  const isService = stage.kind === "address" || stage.kind === "config";
  const advise = wholeFlags(plan, host);
  const lack = inCluster && !isService && await lackOf(stage, host, advise) ||
    "";
  const check = { stageId, lack, fault: "", warnings: [], presence: 0 };
  if (lack) return check;
  try {
    if (isService) {
      await configValues(stage.config ?? {}, host.grants);
      if (stage.kind === "address") await checkAddress(stage, host);
      return check;
    }
    if (stage.kind === "function") {
      await checkFunction(stage, host);
      return check;
    }
    if (readsSnapshot(plan)) {
      const { facts } = plan.stages.find(({ id }) => id === stageId) ?? {};
      if (facts?.describes && !host.local) return { ...check, fault: onlyOnce };
      // An SQL sink checks each table when the source has described it.
      if (facts?.table && !facts.table.kind) return check;
    }
    const warnings = await runStep(host, stage, "check", {
      source: await tablesFor(plan, stage, host),
      sinks: ownSinks(plan, stageId),
      behind: sinksBehind(plan, stageId),
      holdsPort: !!before && holdsPort(before, plan, stage),
    });
    const presence = host.peers && placingOf(plan, stageId).folder
      ? await presenceOf(stage, host, inCluster)
      : Presence.None;
    return { ...check, warnings: [...warnings], presence };
  } catch (thrown) {
    const error = asConveyorError(thrown);
    const { code, problem } = error;
    // Only a token without limits applies a pipeline.
    const message = withRelated(error.message, error.related);
    if (!refusals.has(code)) {
      host.local?.unchecked.push(message);
      return { ...check, warnings: [`not checked. ${message}`] };
    }
    // A run tells a wrong file from a server that needs a repair, as it does once it has started.
    if (host.local && code !== Code.InvalidArgument) {
      const text = `Stage ${quote(stageId)} cannot work: ${message}`;
      throw new ConveyorError(Code.FailedPrecondition, text, {
        problem: {
          kind: "needs_repair",
          text: message,
          ...problem,
          stage: stageId,
        },
      });
    }
    const missing = code === Code.PermissionDenied &&
      await requireGranted(stage, host).catch((error) => error);
    const fault = missing instanceof MissingGrant
      ? await advise(missing)
      : message;
    return { ...check, fault };
  }
}

async function checkAddress(
  stage: AddressStage,
  { grants, tls }: ConnectorHost,
): Promise<void> {
  const service = new AddressedService(stage, { grants, tls });
  await service.found;
  await service.close();
  if (service.absence) throw service.absence;
}

async function checkFunction(
  stage: StageName & FunctionSettings,
  host: ConnectorHost,
): Promise<void> {
  const name = hostedName(stage.pipelineId, stage.stageId);
  const hosted = new HostedFunction(name, stage, host);
  if (!host.checked) return await hosted.check().finally(() => hosted.close());
  await hosted.prepare();
  await host.checked.keep(name, stage, hosted);
}
