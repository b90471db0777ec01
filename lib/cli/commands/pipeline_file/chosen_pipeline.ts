/** Chooses the one pipeline of a file that `run` or `once` works on. */
import { invalidArgument, quote } from "../../../base/errors.ts";
import type { Flags } from "../../arguments/flags.ts";
import type { Call } from "../../command.ts";
import {
  type FilePipeline,
  loadPipelines,
} from "../../../pipelines/files/pipeline_file.ts";
import { ServiceUrls } from "./service_urls.ts";

export async function chosenPipeline(
  { words: [file], flags, read }: Call,
  use: "trial" | "job" = "job",
): Promise<FilePipeline> {
  const services = new ServiceUrls(flags, use);
  const found = await loadPipelines(file!, await read(file!));
  if (found.length === 0) {
    throw invalidArgument(file!, "must contain a pipeline", "none");
  }
  const named = found.map((each) => ({ ...each, id: each.config.id }));
  const pipeline = services.applyTo(chosen(flags, "pipeline", named));
  services.requireKnown();
  return pipeline;
}

/** The item that a flag names, or the only one. */
export function chosen<T extends { readonly id: string }>(
  flags: Flags,
  flag: string,
  items: readonly T[],
): T {
  const name = flags.text(flag);
  const found = items.filter(({ id }) => name === undefined || id === name);
  if (found.length === 1) return found[0]!;
  throw invalidArgument(
    `--${flag}`,
    `must be one of ${items.map(({ id }) => quote(id)).join(", ")}`,
    name ?? "",
  );
}
