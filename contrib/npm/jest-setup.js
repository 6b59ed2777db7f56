const { setup } = require("./lib/setup.js");

/** @param {unknown} _run  @param {{ rootDir: string }} project */
module.exports = (_run, project) => setup(project.rootDir);
