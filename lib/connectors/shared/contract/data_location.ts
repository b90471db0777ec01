/** The locations that sources read and sinks write, in a form that shows a loop without asking a server. */
import { hostOf } from "./option.ts";

export interface DataLocation {
  /** From `serverAt` or `serverOf`. Two locations are on one server if they share an entry. */
  readonly servers: readonly string[];
  /** A topic, a table or a path. If the sink makes up a part of each name, the text before that part. */
  readonly name: string;
  /** The text after that part. */
  readonly ending?: string;
}

export interface ReadLocation extends Pick<DataLocation, "servers"> {
  /** Gets the location of a sink that has the same connector and server. False if the source does not read it. */
  loopWith(written: DataLocation): Loop | false;
}

export interface Loop {
  readonly wayOut: string;
  /** False if the options cannot show that each record comes back. */
  readonly isCertain: boolean;
}

/** A loop that ends with another value of an option. */
export function loopBy(option: string, value: string, isCertain = true): Loop {
  return { wayOut: `choose another "${option}" than "${value}"`, isCertain };
}

/** `address` is `host:port`. */
export function serverAt(address: string): string {
  return address.toLowerCase().replace(/^(localhost|\[::1\]):/, "127.0.0.1:");
}

/** The server and the path of a URL, without its login. A reference to a secret stands for itself. */
export function serverOf(url: string, port?: number): string {
  const bare = url.replace(/(?<=:\/\/).*@/, "");
  if (!URL.canParse(bare)) return bare;
  return serverAt(hostOf(bare, port)) +
    new URL(bare).pathname.replace(/^\/0?$/, "");
}
