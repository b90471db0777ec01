/** Checks that a router may run a connector's stage. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { resolvedOptions } from "../../../connectors/connector_options.ts";
import { specOf } from "../../../connectors/connectors.ts";
import type { BufferOptions } from "../../../connectors/shared/contract/definition.ts";
import type { Facts } from "../../../connectors/shared/contract/facts.ts";
import type { Secrets } from "../../../connectors/shared/secrets/secret_references.ts";
import { toSharedBuffer } from "../../../pipelines/plan/checks/buffer_checks.ts";
import type { ConnectorHost, ConnectorStage } from "./remote_driver.ts";

/** Returns the facts of the stage. Throws if its options are invalid, or need something that is not granted. */
export function requireAllowed(
  stage: ConnectorStage,
  secrets: Secrets,
  { grants, local, peers }: ConnectorHost,
): Facts {
  const options = resolvedOptions(stage, secrets);
  const facts = specOf(stage)!.facts(options, stage), { uses, table } = facts;
  if (table?.isReplaced && local?.reads !== stage.pipelineId) {
    throw new ConveyorError(
      Code.FailedPrecondition,
      `"${
        table.isNew ? "require_empty" : "replace"
      }" needs the end of the input, which only "conveyor once" has. Run the pipeline with that command, or ${
        table.kind ? "remove the option" : "use on_conflict: update"
      }`,
    );
  }
  const isInCluster = (peers?.members.length ?? 1) > 1;
  if (facts.isInDataDir && isInCluster && !(options as BufferOptions).drain) {
    throw new ConveyorError(
      Code.FailedPrecondition,
      `A cluster cannot use a buffer on the disk of one router: ${toSharedBuffer}`,
    );
  }
  const { hosts = [], paths = [] } = uses ?? {};
  for (const host of hosts) grants.requireHost(host);
  for (const path of paths) grants.requirePath(path);
  return facts;
}
