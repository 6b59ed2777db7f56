module.exports = {
  globalSetup: require.resolve("./jest-setup.js"),
  globalTeardown: require.resolve("./jest-teardown.js"),
  setupFiles: [require.resolve("./worker.js")],
};
