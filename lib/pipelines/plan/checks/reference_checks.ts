/** Marks the stages whose `config` has references, and refuses a reference in each text that no router resolves. */
import type {
  PipelineConfig,
  Stage,
} from "../../../../proto/messages/router.ts";
import type { FieldViolation } from "../../../base/errors.ts";
import {
  hasReference,
  referencesOf,
} from "../../../connectors/shared/secrets/secret_references.ts";
import { hasEscape } from "../../../core/topology/config_references.ts";
import { ownCode } from "../../../core/topology/bundle_lines.ts";
import { Faults } from "../../../core/topology/faults.ts";
import { pollsBy } from "../../../core/topology/function_settings.ts";

/** The options of a connector resolve references, and a polling function is a connector. It needs the mark only for an escape. */
export function withConfigMarks(config: PipelineConfig): PipelineConfig {
  const stages = config.stages.map(({ resolvesConfig: _, ...stage }): Stage => {
    const needsMark = pollsBy(stage) ? hasEscape : hasReference;
    return Object.values(stage.config).some(needsMark)
      ? { ...stage, resolvesConfig: true }
      : stage;
  });
  return { ...config, stages };
}

/** These fields resolve their references. */
const resolving =
  /^stages\[\d+\]\.(config\.|function\.secrets\.|address\.(url|token|tls))/;
/** Only people and tools read these fields. */
const notes = /^(description$|metadata\.)/;
const connectorOptions = /(^buffer|\.connector)\.(implied_)?options$/;

export function referenceFaults(
  config: PipelineConfig,
): readonly FieldViolation[] {
  const faults = new Faults();
  const check = (text: string, path: string): void => {
    const [found] = referencesOf(text);
    if (!found) return;
    faults.addDescription(
      path,
      `must not have ${found.text}, which is not resolved there. ${
        adviceFor(path, found.text)
      }`,
    );
  };
  const visit = (value: unknown, path: string, isOption: boolean): void => {
    if (typeof value === "string") {
      if (isOption || resolving.test(path) || notes.test(path)) return;
      if (connectorOptions.test(path)) visit(parsed(value), path, true);
      else check(ownCode(value), path);
    } else if (Array.isArray(value)) {
      value.forEach((each, at) => visit(each, `${path}[${at}]`, isOption));
    } else if (typeof value === "object") {
      for (const [name, each] of Object.entries(value ?? {})) {
        check(name, path);
        visit(each, pathTo(path, name), isOption);
      }
    }
  };
  visit(config, "", false);
  return faults.list();
}

function adviceFor(path: string, reference: string): string {
  const rest = reference.slice(1);
  if (path.endsWith(".code")) {
    return `Put it into "config" or "secrets", and read it from the function's second argument. For the text itself, write "$" + "${rest}"`;
  }
  return path.includes(".condition.")
    ? `Put it into the "config" of a function, and test the record there. For the text itself, write '$' + '${rest}' in an expression`
    : "Write the value itself, or fill it in before you apply the file";
}

function pathTo(path: string, name: string): string {
  const field = name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  return path === "" ? field : `${path}.${field}`;
}

/** Another check refuses options that are no JSON. */
function parsed(options: string): unknown {
  try {
    return JSON.parse(options);
  } catch {
    return undefined;
  }
}
