/** Adds a `config` with the values of its references to the calls of a transform service, and hides them in its errors. */
import { transformService } from "../../../../proto/services.ts";
import { Code, messageOf, UnansweredError } from "../../../base/errors.ts";
import { hideInError, secretHider } from "../../../base/secret_hider.ts";
import { ByteWriter } from "../../records/byte_writer.ts";
import type { ConfigPieces } from "../../topology/config_references.ts";
import type {
  CallLimits,
  ReadConfig,
  ServiceInstance,
  TransformPort,
} from "../ports.ts";

const { request: requestCodec } = transformService.methods.processBatch;

/** Each version of a stage has its own pieces. */
const configs: WeakMap<ConfigPieces, ServiceConfig> = new WeakMap();

export class ServiceConfig {
  readonly #written: ConfigPieces;
  /** The config as fields of a request. After a failed call it is read again, as a secret may have changed. */
  #fields: Uint8Array | undefined;
  #hide: (text: string) => string = String;

  private constructor(written: ConfigPieces) {
    this.#written = written;
  }

  static of(written: ConfigPieces): ServiceConfig {
    const config = configs.get(written) ?? new ServiceConfig(written);
    configs.set(written, config);
    return config;
  }

  /** What a call needs of an instance. Its `hide` also knows the values of the config. */
  hiding(
    { id, hide = String }: ServiceInstance,
  ): Pick<ServiceInstance, "id" | "hide"> {
    return { id, hide: (text) => this.#hide(hide(text)) };
  }

  /** While a value is missing, the call is unsent, so its records wait. */
  async call(
    port: TransformPort,
    request: Uint8Array,
    limits: CallLimits,
    read: ReadConfig | undefined,
  ): Promise<Uint8Array> {
    const fields = this.#fields ?? await this.#load(read);
    try {
      const whole = new ByteWriter().raw(request).raw(fields).written;
      return await port.call(whole, limits);
    } catch (error) {
      this.#fields = undefined;
      throw hideInError(error, this.#hide);
    }
  }

  async #load(read: ReadConfig | undefined): Promise<Uint8Array> {
    try {
      if (!read) throw new Error("Only a router resolves a config");
      const { config, hidden } = await read(this.#written);
      this.#hide = secretHider(hidden);
      this.#fields = requestCodec.encode({ transformConfig: config });
      return this.#fields;
    } catch (error) {
      throw new UnansweredError("unsent", Code.Unavailable, messageOf(error));
    }
  }
}
