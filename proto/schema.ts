/**
 * The types and services of the contract by their full names, for codecs and clients. They come from
 * the descriptors, because JSR refuses the import of a text file. protobufjs is not used: it would
 * add 0.1 s to each start.
 */
import { invariant } from "../lib/base/invariant.ts";
import { type Codec, codecOf } from "./codec.ts";
import {
  type Declaration,
  declarationsOf,
  RpcService,
  Type,
} from "./declarations.ts";
import { fileDescriptors } from "./descriptors.ts";

class Schema {
  readonly #files = Map.groupBy(fileDescriptors, (file) => file.text(2));
  readonly #packages = new Map<string, readonly Declaration[]>();

  get packages(): readonly string[] {
    return [...this.#files.keys()];
  }

  /** The declarations directly inside a package or a message. */
  inside(scope: string): readonly Declaration[] {
    if (this.#files.has(scope)) return this.#inPackage(scope);
    const parent = this.lookup(scope);
    return parent instanceof Type ? parent.nested : [];
  }

  lookup(fullName: string): Declaration | undefined {
    const scope = this.packages.find((each) => fullName.startsWith(`${each}.`));
    if (scope === undefined) return undefined;
    let inner = this.#inPackage(scope), found: Declaration | undefined;
    for (const name of fullName.slice(scope.length + 1).split(".")) {
      if (found) inner = found instanceof Type ? found.nested : [];
      found = inner.find((each) => each.name === name);
      if (!found) break;
    }
    return found;
  }

  lookupType(name: string): Type {
    const found = this.lookup(name);
    invariant(found instanceof Type, `the contract has no message ${name}`);
    return found;
  }

  lookupService(name: string): RpcService {
    const found = this.lookup(name);
    invariant(
      found instanceof RpcService,
      `the contract has no service ${name}`,
    );
    return found;
  }

  #inPackage(name: string): readonly Declaration[] {
    const found = this.#packages.get(name) ??
      this.#files.get(name)!.flatMap((file) =>
        declarationsOf(file, (name) => this.lookup(name))
      );
    this.#packages.set(name, found);
    return found;
  }
}

export const schema: Schema = new Schema();

/** The codec of the message with this full name. */
export function codecNamed<T>(name: string): Codec<T> {
  return codecOf(schema.lookupType(name));
}
