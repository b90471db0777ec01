/**
 * The only file that imports `@grpc/grpc-js`. It first installs the patches that make grpc-js safe
 * on this runtime. All other files import grpc-js from here, so nobody can use it without the
 * patches.
 *
 * Usually only mod.ts re-exports. This file is the exception, for this reason.
 */
import { logVerbosity, setLogVerbosity } from "@grpc/grpc-js";
import { installActiveCalls } from "./active_calls.ts";
import { installCallDeadlines } from "./call_deadlines.ts";
import { installClosedChannels } from "./closed_channels.ts";
import { installDialDeadlines } from "./dial_deadlines.ts";
import { installEarlyGoodbyes } from "./early_goodbyes.ts";
import { installHandshakeDeadlines } from "./handshake_deadlines.ts";
import { installNameLookups } from "./name_lookups.ts";
import { installOwnHttp2 } from "./own_http2.ts";

export * as grpc from "@grpc/grpc-js";

// The patches run before any file can use grpc-js.
installClosedChannels();
installCallDeadlines();
installDialDeadlines();
installHandshakeDeadlines();
installEarlyGoodbyes();
installActiveCalls();
installNameLookups();
installOwnHttp2();
// grpc-js would log the same errors that it returns. This package logs or answers them once.
setLogVerbosity(logVerbosity.NONE);
