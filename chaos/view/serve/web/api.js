// openapi.json for people: every operation with its parameters and answers.
import {ask, element, table} from "./dom.js";

const main = document.getElementById("main");
const document_ = await ask("/openapi.json");
const named = (words) => words.$ref === undefined ?
    words :
    words.$ref.split("/").slice(1).reduce((at, name) => at[name], document_);

main.append(element("p", {}, document_.info.description));
for (const [path, operations] of Object.entries(document_.paths)) {
  for (const [method, operation] of Object.entries(operations)) {
    if (method === "parameters") continue;
    const parameters = [...(operations.parameters ?? []), ...(operation.parameters ?? [])];
    const name = `${method.toUpperCase()} ${path}`;
    const fields = Object.entries(
        operation.responses["200"]?.content["application/json"]?.schema.properties ?? {});
    main.append(element(
        "section", {class: "card"}, element("h2", {}, element("code", {}, name)),
        element("p", {}, operation.summary),
        operation.description ? element("p", {class: "quiet"}, operation.description) : null,
        parameters.length > 0 ? table(
                                    `Parameters of ${name}`, ["Name", "In", "Meaning"],
                                    parameters.map((one) => [one.name, one.in, one.description])) :
                                null,
        table(
            `Responses to ${name}`, ["Status", "Meaning"],
            Object.entries(operation.responses)
                .map(([status, one]) => [status, named(one).description])),
        fields.length > 0 ? table(
                                `Fields of the response to ${name}`, ["Field", "Meaning"],
                                fields.map(([field, one]) => [field, one.description])) :
                            null));
  }
}
