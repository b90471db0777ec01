/** Finds the secrets of a pipeline that have no reference, and variables that are written as in a shell. */
import type { Stage } from "../../../../proto/messages/router.ts";
import { type FieldViolation, quote } from "../../../base/errors.ts";
import { hiddenMark } from "../../../connectors/shared/secrets/hidden_texts.ts";
import { hasReference } from "../../../connectors/shared/secrets/secret_references.ts";
import { variableHint } from "../../../connectors/shared/secrets/shell_variable.ts";
import { hasHiddenSecret } from "../hidden_secrets.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";

export function secretFaults(plan: Plan): FieldViolation[] {
  return [...functionFaults(plan), ...markFaults(plan)];
}

/** A pipeline as a viewer gets it would replace each secret by its mark. */
function markFaults({ config }: Plan): FieldViolation[] {
  const { stages, buffer, deadLetter } = config;
  const parts: [string, Partial<Stage>][] = [
    ...stages.map((stage, at): [string, Stage] => [`stages[${at}]`, stage]),
    ["buffer", { connector: buffer }],
    ["dead_letter", { connector: deadLetter?.connector }],
  ];
  return parts.filter(([, part]) => hasHiddenSecret(part)).map(([field]) => ({
    field,
    description:
      `must have each secret or its reference, found "${hiddenMark}", which a viewer gets in its place`,
  }));
}

/** A secret without a reference would be stored. The fault does not show it. */
function functionFaults({ stages }: Plan): FieldViolation[] {
  return stages.flatMap(({ config, index }) =>
    Object.entries(config.function?.secrets ?? {})
      .filter(([, text]) => !hasReference(text)).map(([name]) => ({
        field: `stages[${index}].function.secrets[${JSON.stringify(name)}]`,
        description:
          "must have ${env:NAME} or ${file:PATH}, because the cluster stores this text",
      }))
  );
}

export function secretWarnings({ parts }: Plan): string[] {
  return parts.flatMap(variableWarnings);
}

/** Such a text can be meant as it is, so it is not refused. */
function variableWarnings({ id, config }: PlannedStage): string[] {
  const hint = variableHint(config.connector?.options ?? "");
  return hint ? [`Stage ${quote(id)} ${hint}`] : [];
}
