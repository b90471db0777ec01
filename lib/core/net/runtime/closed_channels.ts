/**
 * Keeps closed channels closed. If a channel closes while it resolves its address or while a call
 * waits for a connection, grpc-js 1.14.7 still connects a moment later. It keeps that connection
 * until the server closes it. The same happens if the channel closes in the backoff after a failed dial.
 *
 * Can be removed when grpc-js stops the work of closed channels. The test of this file then passes
 * without it.
 */
import { InternalChannel } from "@grpc/grpc-js/build/src/internal-channel.js";
import { Subchannel } from "@grpc/grpc-js/build/src/subchannel.js";
import { markPatched } from "./patch_mark.ts";

/** A channel of grpc-js. */
interface ClosingChannel {
  readonly resolvingLoadBalancer: {
    /** Starts to resolve the address. */
    exitIdle(): void;
    /** Connects to the resolved addresses. */
    readonly childLoadBalancer: { updateAddressList(): boolean };
  };
  close(): void;
}

/** The connection of grpc-js to one address. Channels can share it. */
interface SharedSubchannel {
  readonly refcount: number;
  unref(): void;
  startBackoff(): void;
  stopBackoff(): void;
  startConnectingInternal(): void;
}

/** Patches all channels of the process. Idempotent. */
export function installClosedChannels(): void {
  const channel = InternalChannel.prototype as unknown as ClosingChannel;
  if (!markPatched(channel, "closed channels")) return;
  const close = channel.close;
  channel.close = function (this: ClosingChannel) {
    close.call(this);
    const balancer = this.resolvingLoadBalancer;
    balancer.exitIdle = () => {};
    balancer.childLoadBalancer.updateAddressList = () => false;
  };
  const subchannel = Subchannel.prototype as unknown as SharedSubchannel;
  const unref = subchannel.unref;
  subchannel.unref = function (this: SharedSubchannel) {
    unref.call(this);
    if (this.refcount > 0) return;
    this.stopBackoff();
    // A dial may be queued for the next tick already.
    this.startBackoff = this.startConnectingInternal = () => {};
  };
}
