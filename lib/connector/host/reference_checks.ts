/** Finds the references of a pipeline that an earlier release would misread, and the references that nobody resolves. */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { type FieldViolation, quote } from "../../base/errors.ts";
import { withBufferStages } from "../../records/pipeline/buffer_stages.ts";
import { connectorOf } from "../../records/pipeline/hosted_settings.ts";
import { specOf } from "./connector_options.ts";
import { hasNumberReference } from "./number_references.ts";
import { hasReference, referencesIn } from "./secret_references.ts";

/** The level from which routers know defaults, references in numbers, and the secrets of functions. */
const referencesLevel = 3;

/** The command level that the references of a valid pipeline need. 0 if every release knows them. */
export function levelOfReferences(config: PipelineConfig): number {
  const isLater = withBufferStages(config).stages.some((stage) => {
    if (Object.keys(stage.function?.secrets ?? {}).length > 0) return true;
    const connector = connectorOf(stage);
    if (!connector) return false;
    const { options } = connector;
    return referencesIn(options).some(({ fallback }) =>
      fallback !== undefined
    ) ||
      hasNumberReference(
        JSON.parse(options || "{}"),
        specOf(connector)!.options.type,
      );
  });
  return isLater ? referencesLevel : 0;
}

/** A secret without a reference would be stored. The fault does not show it. */
export function secretFaults({ stages }: PipelineConfig): FieldViolation[] {
  return stages.flatMap((stage, at) =>
    Object.entries(stage.function?.secrets ?? {})
      .filter(([, text]) => !hasReference(text)).map(([name]) => ({
        field: `stages[${at}].function.secrets[${JSON.stringify(name)}]`,
        description:
          "must have ${env:NAME} or ${file:PATH}, because the cluster stores this text",
      }))
  );
}

/** A transform has always got its `config` as it is written, and stored pipelines rely on that. */
export function referenceWarnings({ stages }: PipelineConfig): string[] {
  return stages.filter((stage) => !connectorOf(stage)).flatMap((stage) =>
    Object.entries(stage.config).filter(([, text]) => hasReference(text)).map((
      [name],
    ) =>
      `Stage ${quote(stage.id)} gets the reference in config ${
        quote(name)
      } as text, not its value${
        stage.function
          ? ': move it to "secrets" of the function, and read context.secrets'
          : ""
      }`
    )
  );
}
