#!/usr/bin/python3 -SE
"""policies.py DECIDE SEED CASES: random policies and requests.  The program DECIDE must judge each as the evaluator here does.

This evaluator follows ddb-policy(5), and shares neither code nor method with common/iam: it works on the documents as they are,
and leaves matching to regular expressions and values to Python's library.  Prints how often each outcome came; exits 1 at a difference.
"""
import datetime
import decimal
import ipaddress
import json
import operator
import random
import re
import subprocess
import sys
from collections import Counter

ACCOUNT = "111122223333"
IAM = f"arn:aws:iam::{ACCOUNT}:"
MANY = {"dynamodb:leadingkeys", "dynamodb:attributes", "aws:tagkeys"}
ORDERS = {"Equals": operator.eq, "LessThan": operator.lt, "LessThanEquals": operator.le, "GreaterThan": operator.gt, "GreaterThanEquals": operator.ge}


def listed(value):
    return value if isinstance(value, list) else [value]


# --- the evaluator ---

class Undetermined(Exception):
    pass


class Judge:
    def __init__(self, case):
        self.case = case
        user = case.get("user")
        self.arn = f"{IAM}user/{user}" if user else f"arn:aws:sts::{ACCOUNT}:assumed-role/{case['role']}/s"
        self.principal = self.arn if user else f"{IAM}role/{case['role']}"
        keys = {**case["context"], **{f"aws:PrincipalTag/{k}": [v] for k, v in case["tags"].items()},
                "aws:username": [user] if user else [], "aws:userid": ["AIDA" if user else "AROA:s"], "aws:PrincipalArn": [self.principal],
                "aws:PrincipalAccount": [ACCOUNT], "aws:PrincipalType": ["User" if user else "AssumedRole"]}
        self.keys = {k.lower(): v for k, v in keys.items()}
        self.variables = False

    @staticmethod
    def canonical(key):
        return key.lower().replace("firstpartitionkeyvalues", "leadingkeys")

    def values(self, key):
        found = self.keys.get(self.canonical(key), [])
        if found is None:
            raise Undetermined
        return found

    def regex(self, text, wild):
        """A regular expression for a text of the policy."""
        def piece(m):
            if m[1] in ("*", "?", "$"):
                return re.escape(m[1])
            if m[1]:
                found = self.values(m[1])
                if found:
                    return "(?!)" if self.canonical(m[1]) in MANY else re.escape(found[0])
                return "(?!)" if m[2] is None else re.escape(m[2])
            return {"*": ".*", "?": "."}[m[0]] if wild and m[0] in "*?" else re.escape(m[0])
        return re.sub((r"" if self.variables else r"(?!)") + r"\$\{([^,}]+)(?:, *'([^']*)')?\}|.", piece, text)

    def arn_matches(self, pattern, arn):
        fields, given = pattern.split(":", 5), arn.split(":", 5)
        return len(given) == 6 and all(re.fullmatch(self.regex(f, True), g) for f, g in zip(fields, given))

    @staticmethod
    def time(text):
        if text.isdigit():
            return datetime.datetime.fromtimestamp(int(text), datetime.timezone.utc) if len(text) <= 12 else None
        t = datetime.datetime.fromisoformat(text.replace("Z", "+00:00"))
        return t if t.tzinfo else t.replace(tzinfo=datetime.timezone.utc)

    def compares(self, name, wanted, given):
        """For an operator without Not."""
        wanted = wanted if isinstance(wanted, str) else json.dumps(wanted)
        try:
            if name.startswith("String"):
                return re.fullmatch(self.regex(wanted, name == "StringLike"), given, re.I | re.A if name.endswith("Case") else 0)
            if name.startswith("Arn"):
                return self.arn_matches(wanted, given)
            if name.startswith("Numeric"):
                return ORDERS[name[7:]](decimal.Decimal(given), decimal.Decimal(wanted))
            if name.startswith("Date"):
                return ORDERS[name[4:]](self.time(given), self.time(wanted))
            if name == "IpAddress":
                host = ipaddress.ip_address(given)
                return (getattr(host, "ipv4_mapped", None) or host) in ipaddress.ip_network(wanted, strict=False)
        except (ValueError, decimal.InvalidOperation):
            return False
        return wanted.lower() == given.lower() if name == "Bool" else wanted == given

    def holds(self, name, key, wanted):
        given = self.values(key)
        if name == "Null":
            return any((str(w).lower() == "true") == (not given) for w in wanted)
        prefix, name, suffix = re.fullmatch(r"(?:(\w+):)?(\w+?)(IfExists)?", name).groups()
        negated = "Not" in name
        results = [any(self.compares(name.replace("Not", ""), w, g) for w in wanted) != negated for g in given]
        if suffix and not given:
            return True
        if prefix:
            return all(results) if prefix == "ForAllValues" else any(results)
        if not given:
            return negated
        return self.canonical(key) not in MANY and results[0]

    def names(self, statement):
        """0: not the caller; 1: its account; 2: everybody, or its role; 3: the caller itself."""
        if "Principal" not in statement and "NotPrincipal" not in statement:
            return 3
        element = statement.get("Principal") or statement["NotPrincipal"]
        ranks = {ACCOUNT: 1, IAM + "root": 1, "*": 2, self.principal: 2, self.arn: 3}
        rank = max(ranks.get(p, 0) for p in (["*"] if element == "*" else listed(element["AWS"])))
        return rank if "Principal" in statement else 0 if rank >= 2 else 2

    def applies(self, statement):
        actions = listed(statement.get("Action") or statement["NotAction"])
        if any(re.fullmatch(self.regex(a, True), self.case["action"], re.I) for a in actions) != ("Action" in statement):
            return False
        resources = listed(statement.get("Resource") or statement.get("NotResource") or "*")
        if any(r == "*" or self.arn_matches(r, self.case["arn"]) for r in resources) == ("NotResource" in statement):
            return False
        for name, block in statement.get("Condition", {}).items():
            for key, wanted in block.items():
                try:
                    if not self.holds(name, key, listed(wanted)):
                        return False
                except Undetermined:
                    if statement["Effect"] == "Allow":
                        return False
        return True

    def matching(self, label, policy):
        if policy is None:
            return []
        self.variables = policy.get("Version") == "2012-10-17"
        return [(s["Effect"], self.names(s), f"{label}:{i}") for i, s in enumerate(listed(policy["Statement"]), 1)
                if self.names(s) and self.applies(s)]

    def verdict(self):
        c = self.case
        found = {"identity": [m for i, p in enumerate(c["identity"]) for m in self.matching(f"identity{i}", p)],
                 "resource": self.matching("resource", c.get("resource") or c.get("trust")),
                 "session": self.matching("session", c.get("session"))}
        for kind, statements in found.items():
            for effect, _, place in statements:
                if effect == "Deny":
                    return f"{kind}-deny {place}"
        _, rank, place = max(found["resource"], key=lambda m: m[1], default=(None, 0, None))
        if rank == 3:
            return f"allowed {place}"
        if "trust" in c and rank == 0:
            return "no-trust-allow"
        if not found["identity"] and rank < 2:
            return "no-identity-allow"
        if "session" in c and not found["session"]:
            return "no-session-allow"
        return f"allowed {found['identity'][0][2] if found['identity'] else place}"


# --- random cases; few names and letters, so that much matches ---

ACTIONS = ["dynamodb:GetItem", "dynamodb:PutItem", "dynamodb:Query", "dynamodb:UpdateTimeToLive", "sts:AssumeRole"]
NUMBERS = ["0", "-0", "1", "1.0", "10", "1e1", "-2.5", "9" * 38, "9" * 37 + "8", "1E-130"]
TIMES = ["2026-12-23T16:00:00Z", "2026-12-23T17:00:00+01:00", "2026-12-23T16:00:00", "1798041600", "1798041601", "2026-12-23",
         "2026-12-23T16:00:00.500Z"]
HOSTS = ["10.1.2.3", "10.1.2.130", "10.129.0.1", "::ffff:10.1.2.3", "2001:db8::1", "2001:db9::1"]
NETWORKS = ["10.1.2.3", "10.1.2.0/25", "10.9.9.9/9", "0.0.0.0/0", "2001:db8::/32", "2001:db8::/31", "::/0"]
BINARIES = ["AA==", "AQ==", "YWI="]
VARIABLES = ["${aws:username}", "${aws:PrincipalTag/team}", "${AWS:principaltag/Team, 'a'}", "${aws:ResourceTag/t,''}", "${dynamodb:Attributes}",
             "${no:such}", "${*}", "${?}", "${$}"]
PRINCIPALS = ["*", ACCOUNT, IAM + "root", "999988887777", IAM + "user/a", IAM + "user/ab", IAM + "role/a", IAM + "role/b",
              f"arn:aws:sts::{ACCOUNT}:assumed-role/a/s"]
NEGATABLE = ["String{}Equals", "String{}EqualsIgnoreCase", "String{}Like", "String{}Like", "Arn{}Equals", "Arn{}Like", "{}IpAddress",
             "Numeric{}Equals", "Date{}Equals"]
OPERATORS = [n.format(no) for n in NEGATABLE for no in ("", "Not")] + [t + o for t in ("Numeric", "Date") for o in ORDERS]
OPERATORS += ["Bool", "BinaryEquals", "Null"]


class Dice(random.Random):
    def maybe(self, p):
        return self.random() < p

    def some(self, make):
        return make() if self.maybe(0.5) else [make() for _ in range(self.randint(1, 3))]

    def word(self):
        return "".join(self.choices("aaaabbA:/é*", k=self.choice([0, 1, 1, 1, 2, 2, 3, 5])))

    def pattern(self):
        length = self.choice([0, 1, 1, 2, 2, 3, 5])
        return "".join(self.choice(VARIABLES if self.maybe(0.15) else "aaabbA:/é***?") for _ in range(length))

    def arn(self):
        return f"arn:aws:dynamodb:{self.choice(['r1', 'r2', ''])}:{ACCOUNT}:table/{self.choice(['', '', 'orders-'])}{self.word()}"

    def arn_pattern(self):
        choices = ["arn"], ["aws", "*", "a?s"], ["dynamodb", "*", "*d*"], ["*", "*", "r?", "r1", "*1", ""], ["*", "*3", ACCOUNT]
        fields = [self.choice(c) for c in choices]
        if self.maybe(0.1):
            return ":".join(fields[:self.randint(2, 5)])
        return ":".join([*fields, self.choice(["table/", "table/", "table/orders-", "*", ""]) + self.pattern()])

    def action_pattern(self):
        return self.choice([*ACTIONS, "*", "*", "dynamodb:*", "dynamodb:*", "DYNAMODB:g?titem", "dynamodb:*Item", "*:*e*", "s3:*"])

    def condition(self):
        name = self.choice(OPERATORS)
        kinds = {"Arn": (["aws:PrincipalArn", "aws:RequestTag/arn"], lambda: self.choice([self.arn_pattern(), IAM + "*/a*", "*"])),
                 "Numeric": (["aws:RequestTag/n", "dynamodb:LeadingKeys"], lambda: self.choice([*NUMBERS, 1, 10])),
                 "Date": (["aws:CurrentTime"], lambda: self.choice(TIMES)),
                 "IpAddress": (["aws:SourceIp"], lambda: self.choice(NETWORKS)),
                 "Bool": (["aws:SecureTransport"], lambda: self.choice(["true", "False", True])),
                 "Binary": (["dynamodb:FirstPartitionKeyValues"], lambda: self.choice(BINARIES)),
                 "Null": (["dynamodb:LeadingKeys", "aws:username", "aws:SourceIp", "no:such"], lambda: self.choice(["true", "false", False]))}
        strings = (["dynamodb:LeadingKeys", "DynamoDB:attributes", "aws:username", "aws:ResourceTag/T", "aws:PrincipalTag/team", "aws:userid",
                    "aws:PrincipalType", "no:such"], lambda: self.choice(["User", "AROA:*"]) if self.maybe(0.1) else self.pattern())
        keys, value = next((v for k, v in kinds.items() if k in name), strings)
        if name != "Null":
            name = self.choice(["", "", "ForAllValues:", "ForAnyValue:"]) + name + self.choice(["", "", "IfExists"])
        return name, {key: self.some(value) for key in self.choices(keys, k=self.choice([1, 1, 2]))}

    def statement(self, kind):
        def element(name):
            return "Not" + name if self.maybe(0.15) else name
        s = {"Effect": "Deny" if self.maybe(0.2) else "Allow", element("Action"): self.some(self.action_pattern)}
        if kind != "trust":
            s[element("Resource")] = self.some(lambda: "*" if self.maybe(0.3) else self.arn_pattern())
        if kind in ("resource", "trust"):
            s[element("Principal")] = "*" if self.maybe(0.1) else {"AWS": self.some(lambda: self.choice(PRINCIPALS))}
        if self.maybe(0.6):
            s["Condition"] = dict(self.condition() for _ in range(self.choice([1, 1, 2])))
        return s

    def policy(self, kind):
        policy = {"Statement": self.some(lambda: self.statement(kind))}
        return policy if self.maybe(0.1) else {**policy, "Version": "2012-10-17"}

    def case(self):
        keys = self.choice([NUMBERS, BINARIES, [self.word(), self.word()], [self.word()]])
        context = {"dynamodb:LeadingKeys": self.choices(keys, k=self.randint(1, 3)), "dynamodb:Attributes": [self.word(), self.word()],
                   "aws:ResourceTag/t": [self.word()], "aws:RequestTag/arn": [self.choice([self.arn(), "arn:a"])],
                   "aws:RequestTag/n": [self.choice([*NUMBERS, "x"])], "aws:CurrentTime": [self.choice(TIMES)], "aws:SourceIp": [self.choice(HOSTS)],
                   "aws:SecureTransport": [self.choice(["true", "false"])]}
        context = {k: v for k, v in context.items() if self.maybe(0.8)}
        if self.maybe(0.1):
            context["dynamodb:LeadingKeys"] = None
        case = {"identity": [self.policy("identity") for _ in range(self.choice([0, 1, 1, 1, 2]))], "context": context,
                "tags": {"team": self.word()} if self.maybe(0.7) else {}, self.choice(["user", "role"]): self.choice(["a", "ab"]),
                "action": self.choice(ACTIONS), "arn": "*" if self.maybe(0.03) else self.arn()}
        for kind in [self.choice(["resource", "resource", "trust"]), "session"]:
            if self.maybe(0.35):
                case[kind] = self.policy(kind)
        if len(json.dumps(case.get("session"))) > 2048:
            del case["session"]
        return case


def as_line(case):
    texts = {k: json.dumps(case[k]) for k in ("resource", "trust", "session") if k in case}
    return json.dumps({**case, **texts, "identity": [json.dumps(p) for p in case["identity"]]}) + "\n"


def main():
    program, seed, count = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
    dice = Dice(seed)
    cases = [dice.case() for _ in range(count)]
    answers = subprocess.run([program], input="".join(map(as_line, cases)), stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()
    for case, answer in zip(cases, answers, strict=True):
        if answer != (wanted := Judge(case).verdict()):
            sys.exit(f"seed {seed}: wanted {wanted}, got {answer}\n{json.dumps(case, indent=1, ensure_ascii=False)}")
    for outcome, n in sorted(Counter(a.split()[0] for a in answers).items()):
        print(outcome, n)


if __name__ == "__main__":
    main()
