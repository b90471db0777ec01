/** The notice that says how the user's last action has ended. */
import { changed, live, LostAnswer } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { type Tone, withCommands } from "./widgets.ts";

export interface Outcome {
  readonly tone: Tone;
  readonly title: string;
  readonly details?: readonly string[];
  /** What may have kept the action from its end. The notice goes with it. */
  readonly cause?: "cluster" | "replay" | undefined;
}

export function failureOf(error: Error, title = ""): Outcome {
  return error instanceof LostAnswer
    ? { tone: "warn", title: error.message }
    : { tone: "bad", title, details: [error.message], cause: "cluster" };
}

export function closableNotice(
  tone: Tone,
  close: () => void,
  text: Child,
  actions?: Child,
): Element {
  const onclick = (): void => {
    close();
    changed();
  };
  return h(
    `div.notice.closable.${tone}`,
    {},
    h("p", {}, text),
    actions,
    h("button", { onclick, "aria-label": "Close", title: "Close" }, "×"),
  );
}

/** A failure goes when the cluster recovers, because its advice is then wrong. */
export class LastOutcome {
  #outcome: Outcome | undefined;
  /** The most faults that the cluster has had since the outcome. */
  #faultsMax = 0;

  set(outcome: Outcome | undefined): void {
    this.#outcome = outcome;
    this.#faultsMax = clusterFaults();
  }

  endCause(cause: NonNullable<Outcome["cause"]>): void {
    if (this.#outcome?.cause === cause) this.#outcome = undefined;
  }

  notice(): Child {
    const faults = clusterFaults();
    if (faults < this.#faultsMax) this.endCause("cluster");
    this.#faultsMax = Math.max(this.#faultsMax, faults);
    if (this.#outcome === undefined) return false;
    const { tone, title, details = [] } = this.#outcome;
    return closableNotice(tone, () => this.set(undefined), [
      title && h("b", {}, `${title} `),
      withCommands(details.join(". ")),
    ]);
  }
}

function clusterFaults(): number {
  const { frame, isLost } = live;
  const missing = frame?.missing.total ?? 0;
  return missing + Number(!frame?.hasLeader) + Number(isLost);
}
