/** The button that pauses and resumes a pipeline. */
import type { PipelineGraph, PipelineRow, Switched } from "../types.ts";
import { call, changed, live } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { confirms, notice } from "./widgets.ts";

/** The latest press. It has no warnings until the router has answered. */
let press:
  | { readonly pipeline: string; warnings?: readonly string[] }
  | undefined;

export function pauseButton(shown: PipelineGraph): Child {
  const { id: pipeline, enabled } = shown;
  const question =
    `Pause ${pipeline}? It then takes no new records. Pushes are rejected, unless another pipeline takes their source.`;
  const onclick = async (): Promise<void> => {
    if (enabled && !confirms(question)) return;
    const into: typeof press = press = { pipeline };
    changed();
    into.warnings = await call<Switched>(enabled ? "pause" : "resume", {
      pipeline,
    }, { method: "POST" })
      .then(({ warnings }) => warnings, ({ message }) => [message]);
    changed();
  };
  const disabled = press?.pipeline === pipeline && !press.warnings;
  const key = JSON.stringify([pipeline, enabled]);
  return live.session?.mayOperate &&
    h("button", { key, disabled, onclick }, enabled ? "Pause" : "Resume");
}

export function pauseWarnings({ id }: PipelineRow): Child {
  return press?.pipeline === id && live.session?.mayOperate &&
    press.warnings?.map((text) => notice("warn", text));
}
