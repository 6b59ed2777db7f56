module.exports = require("./lib/setup.js").teardown;
