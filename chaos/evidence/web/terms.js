// What the report of a run and the live page share. The server has this file built in.

// The note below the first screen of a run.
const TERMS = "A part is a component of the tested system, or a group of processes with one " +
    "role. It is hit when a fault is injected into it. A point is a step of an operation at " +
    "which a fault can be aimed.";

// A point's name, such as node.send.before, may be wider than a phone: a line may end at its dots.
const splitAtDots = (text) => text.split(/(?<=[\w)]\.)(?=[a-z])/i);

export {splitAtDots, TERMS};
