/** The button that pauses and resumes a pipeline, together with the other readers of its sources. */
import type { Frame, PipelineGraph, Switched, SwitchGroup } from "../types.ts";
import { call, changed, live } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { count, some } from "./format.ts";
import { failureOf, LastOutcome } from "./outcomes.ts";
import { confirms } from "./widgets.ts";

/** Pipelines that a question names. It counts the rest. */
const namedMax = 20;

interface Press {
  readonly pipeline: string;
  readonly action: "pause" | "resume";
  readonly outcome: LastOutcome;
  state: "asking" | "refused" | "failed" | "done";
  /** The frame after which a refusal was last checked. */
  checked?: Frame | undefined;
}

let press: Press | undefined;

function actionAt({ enabled }: PipelineGraph): Press["action"] {
  return enabled ? "pause" : "resume";
}

export function pauseButton(shown: PipelineGraph): Child {
  const { id: pipeline, enabled } = shown;
  const onclick = async (): Promise<void> => {
    const own: Press = {
      pipeline,
      action: actionAt(shown),
      outcome: new LastOutcome(),
      state: "asking",
    };
    press = own;
    changed();
    own.state = await switchAfterQuestion(own).catch((error) => {
      own.outcome.set(failureOf(error));
      return "failed";
    });
    changed();
  };
  const disabled = press?.state === "asking";
  const key = JSON.stringify([pipeline, enabled]);
  return live.session?.mayOperate &&
    h("button", { key, disabled, onclick }, enabled ? "Pause" : "Resume");
}

export function pauseOutcome(): Child {
  return press?.outcome.notice();
}

/** Forgets a press if the user leaves its pipeline, and a failure if the pipeline has switched after all. */
export function followPause(): void {
  if (press === undefined) return;
  const { frame, session } = live;
  const shown = frame?.view.kind === "pipeline" ? frame.view.graph : undefined;
  const hasFailed = press.state === "failed" || press.state === "refused";
  if (
    shown?.id !== press.pipeline || !session?.mayOperate ||
    hasFailed && actionAt(shown) !== press.action
  ) {
    press = undefined;
  } else if (press.state === "refused" && press.checked !== frame) {
    press.checked = frame;
    void checkRefusal(press);
  }
}

async function checkRefusal(own: Press): Promise<void> {
  const group = await groupOf(own).catch(() => undefined);
  if (press !== own || group?.refusal !== "") return;
  press = undefined;
  changed();
}

function groupOf({ pipeline, action }: Press): Promise<SwitchGroup> {
  return call("readers", { pipeline, action });
}

async function switchAfterQuestion(own: Press): Promise<Press["state"]> {
  const { pipeline, action, outcome } = own;
  const { readers, refusal } = await groupOf(own);
  if (refusal) {
    outcome.set({ tone: "bad", title: "", details: [refusal] });
    return "refused";
  }
  const question = questionOf(own, readers);
  if (question && !confirms(question)) return "done";
  const { warnings } = await call<Switched>(
    action,
    { pipeline, readers: `${readers.length}` },
    { method: "POST" },
  );
  if (warnings.length > 0) {
    outcome.set({ tone: "warn", title: "", details: warnings });
  }
  return "done";
}

/** Empty if the press needs no confirmation. */
function questionOf(
  { pipeline, action }: Press,
  readers: readonly string[],
): string {
  const effect = "no new records, and pushes are rejected.";
  if (readers.length === 1) {
    return action === "pause"
      ? `Pause ${pipeline}? It then takes ${effect}`
      : "";
  }
  const names = some(readers, readers.length, namedMax);
  const all = `all ${count(readers.length)} readers (${names})?`;
  const reason =
    `${pipeline} shares a source, so its readers ${action} together.`;
  return action === "pause"
    ? `${reason}\n\nPause ${all} They then take ${effect}`
    : `${reason}\n\nResume ${all}`;
}
