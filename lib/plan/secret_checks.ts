/** Finds the secrets of a pipeline that have no reference, and the references that are never resolved. */
import { type FieldViolation, quote } from "../base/errors.ts";
import { hasReference } from "../connector/references/secret_references.ts";
import { variableHint } from "../connector/references/shell_variable.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";

/** A secret without a reference would be stored. The fault does not show it. */
export function secretFaults({ stages }: Plan): FieldViolation[] {
  return stages.flatMap(({ config, index }) =>
    Object.entries(config.function?.secrets ?? {})
      .filter(([, text]) => !hasReference(text)).map(([name]) => ({
        field: `stages[${index}].function.secrets[${JSON.stringify(name)}]`,
        description:
          "must have ${env:NAME} or ${file:PATH}, because the cluster stores this text",
      }))
  );
}

export function secretWarnings({ stages, parts }: Plan): string[] {
  return [
    ...stages.filter(({ spec }) => !spec).flatMap(configWarnings),
    ...parts.flatMap(variableWarnings),
    ...parts.filter(hasPassword).map(({ id }) =>
      `Stage ${
        quote(id)
      } has a password in a URL, which "conveyor get" and backups show: write \${env:NAME} or \${file:PATH} in its place`
    ),
  ];
}

/** A transform has always got its `config` as it is written, and stored pipelines rely on that. */
function configWarnings({ id, config: stage }: PlannedStage): string[] {
  const wayOut = stage.function
    ? ': move it to "secrets" of the function, and read context.secrets'
    : "";
  return Object.entries(stage.config).filter(([, text]) => hasReference(text))
    .map(([name]) =>
      `Stage ${quote(id)} gets the reference in config ${
        quote(name)
      } as text, not its value${wayOut}`
    );
}

/** Such a text can be meant as it is, so it is not refused. */
function variableWarnings({ id, config }: PlannedStage): string[] {
  const hint = variableHint(config.connector?.options ?? "");
  return hint ? [`Stage ${quote(id)} ${hint}`] : [];
}

function hasPassword({ config: { connector } }: PlannedStage): boolean {
  // A reference becomes a slash, which no password of a URL has.
  const options = connector?.options.replace(/\$\{[^}]*\}/g, "/") ?? "";
  return /:\/\/([^:@"]*:[^/@"\s]+@|[^"\s]*[?&]password=[^/&"])/.test(options);
}
