/** Keeps the token of a stage out of the errors of its service, which can quote the token that it refuses. */
import { hideInError, secretHider } from "../../../base/secret_hider.ts";
import type { ConnectOptions } from "../../../core/net/channel_options.ts";
import type { WantingDial } from "../../../core/net/tls/server_names.ts";
import { ChannelPool } from "../../../core/net/channel_pool.ts";

/** The latest tokens of an address that its errors hide. An older one has long been replaced. */
const hiddenTokensMax = 32;

type Hide = (text: string) => string;

/** Knows earlier tokens too, because a call or a stream can outlast its token. */
export class HiddenTokens {
  readonly #shown: string;
  #tokens: readonly string[] = [];
  #hide: Hide = secretHider([]);

  /** `shown` takes the place of each token. */
  constructor(shown: string) {
    this.#shown = shown;
  }

  readonly hide: Hide = (text) => this.#hide(text);

  add(token: string): void {
    if (token === this.#tokens.at(-1)) return;
    this.#tokens = [...this.#tokens, token].slice(-hiddenTokensMax);
    this.#hide = secretHider(this.#tokens.map((each) => [this.#shown, each]));
  }
}

/** A pool whose errors show no token. */
export class HidingPool extends ChannelPool {
  readonly #hide: Hide;

  constructor(hide: Hide, options: ConnectOptions & WantingDial) {
    super(options);
    this.#hide = hide;
  }

  override call(...call: Parameters<ChannelPool["call"]>): Promise<Uint8Array> {
    return super.call(...call).catch((error) => this.#rethrow(error));
  }

  override async *stream(
    ...call: Parameters<ChannelPool["stream"]>
  ): AsyncGenerator<Uint8Array, void, void> {
    try {
      yield* super.stream(...call);
    } catch (error) {
      this.#rethrow(error);
    }
  }

  #rethrow(error: unknown): never {
    throw hideInError(error, this.#hide);
  }
}
