/**
 * The playground runs the production replica code in the browser, in virtual time. `run/` simulates
 * the cluster, `record/` turns each visible event into a frame, `play/` moves through the frames,
 * and `view/` draws them.
 *
 * @module
 */

import { render } from "preact";
import { App } from "./view/app.tsx";

render(<App />, document.getElementById("app")!);
