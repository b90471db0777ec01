/** The first step of `copy`: a pipeline without secrets, from two addresses. Only Deno can import this file. */
import { addressOf } from "../../../connectors/addresses.ts";
import type { Address } from "../../../connectors/shared/contract/address.ts";
import type { Variables } from "../../../router/hosting/stages/grants.ts";
import type { Pipeline } from "../../../../clients/forms/pipeline.ts";
import type { CopyOptions } from "./copy.ts";
import type { Note } from "./copy_notes.ts";
import { type Copy, copyOf, pipelineOf } from "./copy_pipeline.ts";
import { HiddenSecrets } from "./hidden_secrets.ts";
import { surroundings } from "./surroundings.ts";

export interface CopyPlan {
  readonly from: Address;
  readonly to: Address;
  readonly given: CopyOptions;
  readonly copy: Copy;
  /** The secrets that the options of `copy` refer to, and that the environment lacks. */
  readonly variables: Variables;
  readonly tell: (note: Note) => void;
}

export async function planCopy(
  addresses: readonly [from: string, to: string],
  given: CopyOptions,
  tell: CopyPlan["tell"],
): Promise<CopyPlan> {
  const around = await surroundings(addresses);
  const secrets = new HiddenSecrets(around.variables, addresses);
  const from = addressOf(addresses[0], around, given.read);
  const to = addressOf(addresses[1], around, given.write);
  const { source, sink, ...rest } = copyOf(from, to, given);
  const copy = {
    ...rest,
    source: { ...source, options: secrets.hide(source, "source") },
    sink: { ...sink, options: secrets.hide(sink, "sink") },
  };
  for (const warning of new Set([from.warning, to.warning])) {
    if (warning) tell([warning, "Warning"]);
  }
  return { from, to, given, copy, variables: secrets.added, tell };
}

/** JSON leaves out the options without a value. */
export function formOf(copy: Copy): Pipeline {
  return JSON.parse(JSON.stringify(pipelineOf(copy)));
}
