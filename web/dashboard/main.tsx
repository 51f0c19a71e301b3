/**
 * Starts the dashboard. It talks only to the node that serves it.
 *
 * @module
 */

import { render } from "preact";
import { App } from "./app.tsx";

render(<App />, document.getElementById("app")!);
