/** Finds the stages that `conveyor once` must not run. */
import { type FieldViolation, quote } from "../../../base/errors.ts";
import { dataDirAdvice } from "../../../base/option_words.ts";
import type { CompiledStage } from "../../../core/topology/types.ts";
import type { Plan } from "../plan.ts";

const wayOut = 'Use "conveyor serve" for this pipeline';
const otherWayOut = 'Or use "conveyor serve" for this pipeline';
const needsService = "it needs a service, and the run has no port for one";

/** The flag with which a command without a router calls the service of a stage. */
export function serviceAdvice({ id, selector }: CompiledStage): string {
  return `--service ${selector.serviceName || id}=http://HOST:PORT`;
}

function needsUrl(stage: CompiledStage): string {
  const isPulled = stage.kind === "sink" && stage.delivery === "pull";
  const flag = isPulled ? "" : `, or give the command ${serviceAdvice(stage)}`;
  return `${needsService} to register. Give the service's address in place of its name: { url: "http://127.0.0.1:50061" }${flag}`;
}

/** The stages with which the run would wait forever. The calling program provides the services `own`. */
export function endlessFaults(
  { compiled, stages }: Plan,
  own: readonly string[] = [],
): readonly FieldViolation[] {
  if (compiled.kind !== "valid") return compiled.faults;
  const { pipeline } = compiled;
  const faults = pipeline.stages.flatMap((stage) => {
    const { id, index, selector } = stage;
    const reason = selector.hosted
      ? stages[index]!.facts.endless
      : !selector.address && !own.includes(selector.serviceName) &&
        needsUrl(stage);
    const description = `(${quote(id)}) cannot run once: ${reason}. ${
      selector.hosted ? wayOut : otherWayOut
    }`;
    return reason ? [{ field: `stages[${index}]`, description }] : [];
  });
  const description = `cannot run once: ${needsService}. ${wayOut}`;
  return pipeline.deadLetter.sinkService === ""
    ? faults
    : [...faults, { field: "dead_letter", description }];
}

/** Each of two readers of standard input would get a part of its bytes. */
export function inputFaults({ stages }: Plan): readonly FieldViolation[] {
  const [first, ...others] = stages.filter(({ facts }) =>
    facts.readsStandardInput
  );
  return others.map(({ id, index }) => ({
    field: `stages[${index}]`,
    description: `(${quote(id)}) reads standard input, as ${
      quote(first!.id)
    } does. Use one source with several edges`,
  }));
}

/** For a run without a data directory. A kill would lose the dead letters in its temporary folder, and their files would be gone. */
export function removalFaults({ stages }: Plan): readonly FieldViolation[] {
  return stages.filter(({ facts }) => facts.removesFilesBy).map((stage) => ({
    field: `stages[${stage.index}]`,
    description: `(${
      quote(stage.id)
    }) has "${stage.facts.removesFilesBy}", so a kill would lose the dead letters of removed files. ${dataDirAdvice()}`,
  }));
}
