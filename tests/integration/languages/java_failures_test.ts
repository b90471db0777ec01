/** Goal: `on_error` decides about an uncaught exception in Java. Method: a fault in the manual's sink. */
import { java } from "../../fixtures/servers/grpc_java.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { LanguageProject } from "../../fixtures/services/language_project.ts";
import { failingHandlerSteps, plant, poison } from "./failing_handlers.ts";

testOrSkip(java.missing, "a sink in Java throws", async (t) => {
  using project = new LanguageProject(java);
  plant(
    project,
    "src/main/java/Sink.java",
    "var line = ",
    `if (record.getPayload().toStringUtf8().equals("${poison}")) throw new IllegalStateException();\n`,
  );
  await project.shell.output(
    "conveyor proto src/main/proto; mvn -q compile dependency:copy-dependencies",
  );
  await failingHandlerSteps(t, project);
});
