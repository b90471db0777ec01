/** Finds the secrets of a pipeline that have no reference, and the references that nobody resolves. */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { type FieldViolation, quote } from "../../base/errors.ts";
import { connectorOf } from "../../records/pipeline/hosted_settings.ts";
import { hasReference } from "./secret_references.ts";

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
