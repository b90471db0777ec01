/** Passes the name of an operator from the check of its role to the handler of its call. */
import type { grpc } from "../runtime/grpc.ts";

/** By the headers of the call, which are the only object that both see. */
export const callerNames: WeakMap<grpc.Metadata, string> = new WeakMap();
