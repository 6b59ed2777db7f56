const { start, connect } = require("./lib/cluster.js");

module.exports = { start, connect };
