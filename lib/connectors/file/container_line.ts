/** Reads the lines that container runtimes write: those of CRI, and those of Docker's `json-file`. */
import { Buffer } from "node:buffer";
import { readTimestamp } from "../../../proto/time_text.ts";

export const streams = ["stdout", "stderr"] as const;

export interface ContainerLine {
  /** As the runtime wrote it. */
  readonly time: string;
  readonly eventTime: { readonly seconds: number; readonly nanos: number };
  /** An index of `streams`. */
  readonly stream: number;
  /** True if the next line of this stream continues the text. A character can be cut in two. */
  readonly isPartial: boolean;
  readonly text: Buffer;
  /** The labels that Docker adds on request. */
  readonly attrs?: unknown;
}

const criHead = /^(\S+) (stdout|stderr) ([PF])(?::\S*)?(?: |$)/;
const criHeadBytesMax = 128;
const cr = Uint8Array.of(13);
const timeForm = /^(.{19})(?:\.(\d{1,9}))?(Z|[+-].{5})$/;

/** True if the bytes begin as a line of CRI does. A container can print any bytes after that. */
export function startsAsCri(bytes: Uint8Array): boolean {
  const head = Buffer.from(bytes.subarray(0, criHeadBytesMax));
  return criHead.test(head.toString("latin1"));
}

export class ContainerLines {
  /** The last time without its fraction, which most lines share. */
  #second = "";
  #seconds = NaN;

  /** Returns undefined if the line has neither form. The result can share memory with `bytes`. */
  read(bytes: Buffer, ending: string): ContainerLine | undefined {
    if (bytes[0] === 0x7b) return this.#ofDocker(bytes);
    const head = criHead.exec(bytes.toString("latin1", 0, criHeadBytesMax));
    if (head === null) return undefined;
    const isPartial = head[3] === "P";
    let text = bytes.subarray(head[0].length);
    // The runtime ends a part with LF alone, so a CR before it is in the middle of the container's line.
    if (isPartial && ending[0] === "\r") text = Buffer.concat([text, cr]);
    return this.#line(head[1]!, head[2], isPartial, text);
  }

  #ofDocker(bytes: Buffer): ContainerLine | undefined {
    let found;
    try {
      found = JSON.parse(bytes.toString());
    } catch {
      return undefined;
    }
    const { log = "", time, stream, attrs } = found;
    if (typeof log !== "string" || typeof time !== "string") return undefined;
    const ending = log.endsWith("\r\n") ? 2 : Number(log.endsWith("\n"));
    const text = Buffer.from(log.slice(0, log.length - ending));
    const labels = Object.values(attrs ?? {});
    return labels.every((value) => typeof value === "string")
      ? this.#line(time, stream, ending === 0, text, attrs)
      : undefined;
  }

  #line(
    time: string,
    name: unknown,
    isPartial: boolean,
    text: Buffer,
    attrs?: unknown,
  ): ContainerLine | undefined {
    const [, whole, fraction = "", zone] = timeForm.exec(time) ?? [];
    const second = `${whole}${zone}`;
    if (second !== this.#second) {
      this.#second = second;
      this.#seconds = Number(readTimestamp(second)?.seconds);
    }
    const stream = streams.findIndex((each) => each === name);
    if (stream < 0 || Number.isNaN(this.#seconds)) return undefined;
    const nanos = Number(fraction.padEnd(9, "0"));
    const eventTime = { seconds: this.#seconds, nanos };
    return { time, eventTime, stream, isPartial, text, attrs };
  }
}

/** The names that kubelet puts into the path of a log, or of its link in `/var/log/containers`. */
export function podOf(
  path: string,
): { namespace: string; pod: string; container: string } | undefined {
  const { namespace = "", pod = "", container } =
    (/(?:^|\/)(?<namespace>[^/_]+)_(?<pod>[^/_]+)_[^/_]+\/(?<container>[^/]+)\/\d+\.log[^/]*$/
      .exec(path) ??
      /(?:^|\/)(?<pod>[^/_]+)_(?<namespace>[^/_]+)_(?<container>[^/_]+)-[\da-f]{64}\.log$/
        .exec(path))?.groups ?? {};
  return container === undefined ? undefined : { namespace, pod, container };
}
