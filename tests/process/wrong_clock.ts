// Sets the clock of a process two hours ahead when it is preloaded. SIGUSR2 corrects the clock.

let aheadMs = 7_200_000;
const { now } = Date;
Date.now = () => now() + aheadMs;
Object.defineProperty(performance, "timeOrigin", { value: performance.timeOrigin + aheadMs });
Deno.addSignalListener("SIGUSR2", () => aheadMs = 0);
