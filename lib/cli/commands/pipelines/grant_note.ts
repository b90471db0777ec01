/** Names the grants that pipeline files need. A router cannot name a host inside a variable that it may not read. */
import type { FilePipeline } from "../../../pipelines/files/pipeline_file.ts";
import type { WantedGrants } from "../../../router/hosting/stages/wanted_grants.ts";
import type { Call } from "../../command.ts";

/** A named router adds the grants that it has, so that the flags can replace its own. */
export async function noteGrants(
  { note, session }: Call,
  pipelines: readonly FilePipeline[],
): Promise<void> {
  const { wanted, all } = await flagsOf(pipelines);
  if (!all) return;
  // The preview of the effects reports a router that cannot answer.
  const whole = session.namesRouter
    ? await flagsAtRouter(session, wanted).catch(() => undefined)
    : undefined;
  if (whole === undefined) {
    note(`Beyond loopback, add to the grants of each router: ${all}`);
  } else if (whole !== "") {
    note(`The router lacks grants. Start each router with: ${whole}`);
  }
}

async function flagsAtRouter(
  session: Call["session"],
  { env, dirs, hosts }: WantedGrants,
): Promise<string | undefined> {
  await using history = await session.history();
  return await history.grantFlags({
    env: [...env],
    dirs: [...dirs],
    hosts: [...hosts],
  });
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
): Promise<
  {
    readonly wanted: WantedGrants;
    readonly all: string;
    readonly inVariables: string;
  }
> {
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
  const wanted = { ...written, hosts };
  return {
    wanted,
    all: flagsText(none, wanted),
    inVariables: flagsText(none, { env: [], dirs: [], hosts: further }),
  };
}
