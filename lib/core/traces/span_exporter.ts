/**
 * Exports spans in the background, one request at a time. Records never wait for it: if the receiver is slow or away,
 * spans are dropped and counted.
 *
 * The exporter of Deno is not used. It needs a variable of its own before the process starts, and then also traces
 * every call of the runtime.
 */
import manifest from "../../../deno.json" with { type: "json" };
import {
  asConveyorError,
  Code,
  ConveyorError,
  messageOf,
} from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { forbiddenAddress, permittedVariable } from "../../base/permissions.ts";
import { isTransient } from "../../base/retry.ts";
import { type Scheduler, systemScheduler } from "../../base/scheduler.ts";
import { type Metric, single } from "../monitoring/sample.ts";
import type { Sampling } from "../flow/traces/sampler.ts";
import type { Span, SpanPort } from "../flow/traces/tracer.ts";
import {
  type ExportSettings,
  exportSettingsOf,
  hostOf,
} from "./export_settings.ts";
import { endpointOf, type OtlpEndpoint } from "./otlp_endpoint.ts";
import { encodeExport, encodeSpan } from "./otlp_spans.ts";

/** Bytes of spans that wait for their export. Further spans are dropped and counted. */
const spanBytesWaitingMax = 8 * 1024 * 1024;
/** Spans in one export. The rest follows in the next one. */
const exportedSpansMax = 512;
/** Time for which spans are collected before an export, and the pause after a failed one. */
export const spanExportMs = 1_000;
/** Timeout of an export, and its attempts. Then its spans are dropped and counted. */
const spanExportTimeoutMs = 10_000;
export const spanExportAttemptsMax = 5;
/** Time for the last exports when a process stops. Then the rest is dropped. */
export const spanCloseMs = 2_000;

/**
 * The exporter that the environment asks for, if any. Wrong settings are a warning and not an error: platforms set
 * these variables for every process, and records must flow without traces too.
 */
export function exporterOf(
  kind: "router" | "sidecar",
  id: string | number,
): SpanExporter | undefined {
  try {
    const settings = exportSettingsOf(permittedVariable);
    if (settings === undefined) return undefined;
    const receiver = hostOf(new URL(settings.url));
    const forbidden = forbiddenAddress(receiver);
    if (forbidden) throw new ConveyorError(Code.PermissionDenied, forbidden);
    const resource = {
      "service.name": `conveyor-${kind}`,
      "service.instance.id": `${id}`,
      "service.version": manifest.version,
      ...settings.resource,
    };
    log.info("Tracing is on", { receiver });
    return new SpanExporter(
      { ...settings, resource },
      endpointOf(settings),
      systemScheduler,
    );
  } catch (error) {
    log.warn("Tracing is off", { reason: messageOf(error) });
    return undefined;
  }
}

export class SpanExporter implements SpanPort {
  readonly sampling: Sampling;
  readonly #resource: ExportSettings["resource"];
  readonly #endpoint: OtlpEndpoint;
  readonly #scheduler: Scheduler;
  readonly #closing = new AbortController();
  readonly #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #running: Promise<void> | undefined;
  /** Cancels the request in flight. */
  #attempt: AbortController | undefined;
  #isFailing = false;
  #exported = 0;
  #dropped = 0;

  constructor(
    { sampling, resource }: Pick<ExportSettings, "sampling" | "resource">,
    endpoint: OtlpEndpoint,
    scheduler: Scheduler,
  ) {
    this.sampling = sampling;
    this.#resource = resource;
    this.#endpoint = endpoint;
    this.#scheduler = scheduler;
  }

  add(span: Span): void {
    if (this.#waitingBytes >= spanBytesWaitingMax || this.#isClosing) {
      this.#dropped++;
      return;
    }
    const bytes = encodeSpan(span);
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.buffer.byteLength;
    this.#running ??= this.#run();
  }

  metrics(): readonly Metric[] {
    return [
      single(
        "conveyor_spans_exported_total",
        "counter",
        "Spans that were sent to the OTLP receiver.",
        this.#exported,
      ),
      single(
        "conveyor_spans_dropped_total",
        "counter",
        "Spans that were dropped because the OTLP receiver failed or was slow.",
        this.#dropped,
      ),
    ];
  }

  /** Exports the waiting spans, for a short time. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    const cancel = this.#scheduler.after(spanCloseMs, () => {
      this.#dropped += this.#waiting.splice(0).length;
      this.#attempt?.abort(noAnswer(spanCloseMs));
    });
    await this.#running;
    cancel();
    await this.#endpoint.close();
  }

  get #isClosing(): boolean {
    return this.#closing.signal.aborted;
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0) {
      if (this.#waiting.length < exportedSpansMax) await this.#pause();
      const spans = this.#waiting.splice(0, exportedSpansMax);
      for (const { buffer } of spans) this.#waitingBytes -= buffer.byteLength;
      const failure = await this.#export(encodeExport(this.#resource, spans));
      if (failure) this.#dropped += spans.length;
      else this.#exported += spans.length;
    }
    this.#running = undefined;
  }

  async #export(request: Uint8Array): Promise<ConveyorError | undefined> {
    for (let attempts = 1;; attempts++) {
      const failure = await this.#send(request);
      this.#logChange(failure);
      if (
        !failure || !isTransient(failure.code) || this.#isClosing ||
        attempts === spanExportAttemptsMax
      ) return failure;
      await this.#pause();
    }
  }

  #send(request: Uint8Array): Promise<ConveyorError | undefined> {
    const attempt = this.#attempt = new AbortController();
    const cancel = this.#scheduler.after(
      spanExportTimeoutMs,
      () => attempt.abort(noAnswer(spanExportTimeoutMs)),
    );
    return this.#endpoint.send(request, attempt.signal).then(
      () => undefined,
      asConveyorError,
    ).finally(cancel);
  }

  #logChange(failure: ConveyorError | undefined): void {
    if (this.#isFailing === (failure !== undefined)) return;
    this.#isFailing = !this.#isFailing;
    if (failure) {
      log.warn("Export of spans failed", { reason: failure.message });
    } else log.info("Export of spans resumed");
  }

  #pause(): Promise<void> {
    return pause(spanExportMs, this.#closing.signal, this.#scheduler);
  }
}

function noAnswer(ms: number): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `the receiver did not answer within ${ms} ms`,
  );
}
