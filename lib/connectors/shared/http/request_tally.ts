/** Tells the router what a source does with its requests: the first at once, and then at most once a second. */
import { systemScheduler, type Timers } from "../../../base/scheduler.ts";
import type { StageContext } from "../contract/contract.ts";
import { digest } from "../contract/digest.ts";
import type {
  MissedRequests,
  RefusalReason,
  RequestReport,
} from "../contract/listener_contract.ts";

/** The least time between two reports of a source about its requests. */
const requestReportMs = 1_000;

/**
 * Who may have made a refused request. A `familiar` sender knows the source, as it shows with the header of
 * the signature, say. A `plausible` one posts in the right form, which anybody can guess.
 * An `unknown` one only posts something. A `stranger` does not even that.
 */
export type Sender = "familiar" | "plausible" | "unknown" | "stranger";

export class RequestTally {
  readonly #send: StageContext["reportRequests"];
  readonly #timers: Timers;
  #report: RequestReport | undefined;
  #missed: MissedRequests | undefined;
  #cancelPause: (() => void) | undefined;

  constructor(
    { reportRequests }: Pick<StageContext, "reportRequests">,
    timers: Timers = systemScheduler,
  ) {
    this.#send = reportRequests;
    this.#timers = timers;
    // The router learns that the source has a port, and starts its counters at 0.
    this.#send?.(emptyReport());
  }

  accepted(headers?: Headers): void {
    const report = this.#report ??= emptyReport();
    report.hasAccepted = true;
    report.program ??= programOf(headers);
    this.#missed = undefined;
    if (!this.#cancelPause) this.#flush();
  }

  refused(reason: RefusalReason, sender: Sender, headers?: Headers): void {
    const { refused } = this.#report ??= emptyReport();
    refused[reason] = (refused[reason] ?? 0) + 1;
    // A busy source waits for a stage or a leader, which is a problem of its own.
    if (reason !== "busy" && sender !== "stranger") {
      const program = sender === "plausible" ? programOf(headers) : undefined;
      this.#missed = sender !== "unknown"
        ? { reason, program, familiar: (this.#missed?.familiar ?? 0) + 1 }
        : this.#missed ?? { reason, familiar: 0 };
    }
    if (!this.#cancelPause) this.#flush();
  }

  /** Sends the last report. Idempotent. */
  close(): void {
    this.#cancelPause?.();
    this.#cancelPause = () => {};
    if (this.#report) this.#send?.(this.#report);
    this.#report = undefined;
  }

  #flush(): void {
    this.#cancelPause = undefined;
    if (!this.#send || !this.#report && !this.#missed) return;
    const report = this.#report ?? emptyReport();
    this.#report = undefined;
    // Missed requests wait for a report without an accepted one, so a source that does both reports none.
    if (!report.hasAccepted) {
      report.missed = this.#missed;
      this.#missed = undefined;
    }
    this.#send(report);
    this.#cancelPause = this.#timers.after(
      requestReportMs,
      () => this.#flush(),
    );
  }
}

/** Only the first word of `User-Agent` counts, because versions change. */
function programOf(headers: Headers | undefined): string | undefined {
  if (headers === undefined) return undefined;
  const [name = ""] = /[a-z]+/i.exec(headers.get("user-agent") ?? "") ?? [];
  return digest([name]);
}

function emptyReport(): RequestReport {
  return { hasAccepted: false, refused: {} };
}
