// The note below the first screen of a run, in its report and on the live page.
const TERMS = "A part is a component of the tested system, or a group of processes with one " +
    "role. It is hit when a fault is injected into it. A point is a step of an operation at " +
    "which a fault can be aimed.";

export {TERMS};
