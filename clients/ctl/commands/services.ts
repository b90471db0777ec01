/** The commands for the authors of services. */
import { type Command, late } from "../command.ts";

export const serviceCommands: readonly Command[] = [
  {
    name: "proto",
    words: ["FOLDER"],
    help: "write the gRPC contract, for services in other languages",
    flags: [{
      name: "go-module",
      value: "PATH",
      help: "module of the Go stubs (default: from go.mod)",
    }],
    run: late("./services/proto", "writeContract"),
  },
];
