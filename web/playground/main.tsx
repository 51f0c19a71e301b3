/**
 * The playground: the production replica in a page, in virtual time. `run/` simulates, `record/` makes
 * a frame of each event, `play/` moves through the frames, and `view/` draws them.
 *
 * @module
 */

import { render } from "preact";
import { App } from "./view/app.tsx";

render(<App />, document.getElementById("app")!);
