import shared from "./lib/setup.js";

/** @param {{ config: { root: string } }} project */
export const setup = (project) => shared.setup(project.config.root);
export const teardown = shared.teardown;
