/** Turns the first grant that a stage lacks into advice for its whole pipeline. */
import { quote } from "../../../base/errors.ts";
import { isNamedFor, placingOf } from "../../../pipelines/plan/placement.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { Grants, type MissingGrant } from "../stages/grants.ts";
import type { ConnectorHost } from "../stages/remote_driver.ts";
import {
  flagsText,
  type WantedGrants,
  wantedGrants,
} from "../stages/wanted_grants.ts";

export type GrantAdvice = (missing: MissingGrant) => Promise<string>;

/** What the stages need that may run on this router. */
export function wantedHere(
  plans: readonly Plan[],
  { grants, peers, nodeId }: ConnectorHost,
): Promise<WantedGrants> {
  return wantedGrants(
    plans,
    grants,
    (plan, stageId) =>
      isNamedFor(placingOf(plan, stageId, peers?.history), nodeId),
  );
}

/** For the operator: the whole flags, with the entries that the router has. */
export function wholeFlags(plan: Plan, host: ConnectorHost): GrantAdvice {
  return async (missing) => {
    const wanted = await wantedWith(missing, plan, host);
    const flags = flagsText(host.grants, wanted);
    const text = `${refused(missing)}: start the router with ${flags}`;
    const { env, hosts } = host.grants.lacking({ ...wanted, hosts: ["*"] });
    return env.length > 0 && hosts.length > 0
      ? `${text} (a host inside a variable needs a grant too)`
      : text;
  };
}

/** For all who may read the pipeline: only the missing entries, because the others can belong to other teams. */
export function missingEntries(plan: Plan, host: ConnectorHost): GrantAdvice {
  return async (missing) => {
    const lacking = host.grants.lacking(await wantedWith(missing, plan, host));
    const flags = flagsText(new Grants(false), lacking);
    return `${refused(missing)}: add to the router's lists: ${flags}`;
  };
}

function refused({ wanted }: MissingGrant): string {
  return `Connectors may not use ${quote(wanted)}`;
}

async function wantedWith(
  { kind, wanted }: MissingGrant,
  plan: Plan,
  host: ConnectorHost,
): Promise<WantedGrants> {
  const all = await wantedHere([plan], host);
  return { ...all, [kind]: [...all[kind], wanted] };
}
