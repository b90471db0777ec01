/** Goal: `on_error` decides about a panic in Go, which ends the process. Method: a fault in the manual's sink. */
import { go } from "../../fixtures/servers/grpc_go.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { LanguageProject } from "../../fixtures/services/language_project.ts";
import { failingHandlerSteps, plant, poison } from "./failing_handlers.ts";

testOrSkip(go.missing, "a sink in Go panics", async (t) => {
  using project = new LanguageProject(go);
  plant(
    project,
    "sink/main.go",
    "line := ",
    `if string(record.Payload) == "${poison}" { panic("a bug") }\n`,
  );
  await project.generateStubs("proto");
  await project.shell.output("go mod tidy; go build -o bin/ ./sink");
  await failingHandlerSteps(t, project);
});
