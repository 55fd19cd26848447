// The parts of the editor that not every first view needs. They load later, to keep the first script small.

import { lazy } from "react";

const loaders = {
  canvas: () => import("../canvas/Canvas").then((module) => ({ default: module.Canvas })),
  step: () => import("./StepPanel").then((module) => ({ default: module.StepPanel })),
  simulation: () => import("./Simulation").then((module) => ({ default: module.Simulation })),
  review: () => import("./Review").then((module) => ({ default: module.Review })),
  copy: () => import("../list/NewFlowDialog").then((module) => ({ default: module.NewFlowDialog })),
};

export const Canvas = lazy(loaders.canvas);
export const StepPanel = lazy(loaders.step);
export const Simulation = lazy(loaders.simulation);
export const Review = lazy(loaders.review);
export const NewFlowDialog = lazy(loaders.copy);

/** Loads the parts after the first view, so that a draft can be saved even if the node that served the page fails. */
export function preload() {
  void Promise.allSettled(Object.values(loaders).map((load) => load()));
}
