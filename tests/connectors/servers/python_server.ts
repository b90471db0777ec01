/** A server of this folder that is written in Python. `.ci/servers/python` installs its packages. */
import { existsSync } from "node:fs";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { isListening, ServerProgram, serversFolder } from "./server_program.ts";

export const python = `${serversFolder}/python/bin/python`;

export const pythonMissing: string | undefined =
  existsSync(`${serversFolder}/python/installed`)
    ? undefined
    : "the Python servers are not installed; run .ci/servers/python";

/** The packages are installed without bytecode, so the first start must store it for the later ones. */
const keepsBytecode = { PYTHONDONTWRITEBYTECODE: "" };

export class PythonServer extends ServerProgram {
  readonly port: number;
  readonly url: string;

  /** The script gets its port as the first argument, and a file with `configuration` as the second. */
  constructor(script: string, configuration = "") {
    const port = freePort();
    super(
      [python, `${import.meta.dirname}/${script}`, `${port}`],
      configuration,
    );
    this.port = port;
    this.url = `http://127.0.0.1:${port}`;
  }

  restart(): Promise<void> {
    return this.launch(() => isListening(this.port), keepsBytecode);
  }
}
