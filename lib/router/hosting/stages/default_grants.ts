/** Finds out whether a pipeline needs more than the grants that the router's flags name. It opens no connector. */
import { messageOf, quote } from "../../../base/errors.ts";
import {
  type ServiceStage,
  serviceStages,
} from "../../../pipelines/plan/checks/address_checks.ts";
import {
  type HostedStage,
  hostedStages,
} from "../../../pipelines/plan/hosted_stages.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { targetOf } from "../addresses/service_target.ts";
import type { ConnectorHost } from "./remote_driver.ts";
import { requireAllowed } from "./require_allowed.ts";
import { configValues, functionSecrets, resolveConnector } from "./secrets.ts";

/**
 * Words for the first stage that needs a default grant: `apply the stage "out" (…)`. Undefined if none does.
 * Any failure counts, because a secret that is missing here can name any host on another router.
 */
export async function defaultGrantIn(
  plan: Plan,
  host: ConnectorHost,
): Promise<string | undefined> {
  const grants = host.grants.withoutDefaults();
  if (grants === undefined) return undefined;
  for (const stage of [...hostedStages(plan), ...serviceStages(plan)]) {
    try {
      await requireGranted(stage, { ...host, grants });
    } catch (error) {
      return `apply the stage ${quote(stage.stageId)} (${messageOf(error)})`;
    }
  }
  return undefined;
}

/** Rejects if the router lacks a grant or a secret of the stage. */
export async function requireGranted(
  stage: HostedStage | ServiceStage,
  host: ConnectorHost,
): Promise<void> {
  const { grants } = host;
  if (stage.kind !== "connector") {
    await configValues(stage.config ?? {}, grants);
  }
  if (stage.kind === "address") {
    await targetOf(stage.address, grants);
  } else if (stage.kind === "function") {
    await functionSecrets(stage.secrets ?? {}, grants);
    for (const each of stage.network?.hosts ?? []) grants.requireHost(each);
  } else if (stage.kind === "connector") {
    const resolved = await resolveConnector(stage, grants);
    requireAllowed(resolved.stage, resolved.secrets, host);
  }
}
