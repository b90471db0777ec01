/** Names the grants that pipeline files need. A router cannot name a host inside a variable that it may not read. */
import type { FilePipeline } from "../../../pipelines/files/pipeline_file.ts";
import type { Call } from "../../command.ts";

export async function noteGrants(
  { note }: Call,
  pipelines: readonly FilePipeline[],
): Promise<void> {
  const { all } = await flagsOf(pipelines);
  if (all) note(`Beyond loopback, add to the grants of each router: ${all}`);
}

/** Completes a refusal for missing grants. */
export async function noteHostsInVariables(
  { note }: Call,
  pipelines: readonly FilePipeline[],
): Promise<void> {
  const { inVariables } = await flagsOf(pipelines);
  if (!inVariables) return;
  note(`With the variables of this shell, also add: ${inVariables}`);
}

/** Of the values of this process, the flags show only hosts. */
async function flagsOf(
  pipelines: readonly FilePipeline[],
): Promise<{ readonly all: string; readonly inVariables: string }> {
  const { Grants } = await import("../../../router/hosting/stages/grants.ts");
  const { flagsText, wantedGrants } = await import(
    "../../../router/hosting/stages/wanted_grants.ts"
  );
  const plans = pipelines.map(({ plan }) => plan);
  const none = new Grants(false);
  const written = await wantedGrants(plans, none);
  const { hosts } = await wantedGrants(
    plans,
    new Grants(false, { env: ["*"] }),
  );
  const further = hosts.filter((host) => !written.hosts.includes(host));
  return {
    all: flagsText(none, { ...written, hosts }),
    inVariables: flagsText(none, { env: [], dirs: [], hosts: further }),
  };
}
