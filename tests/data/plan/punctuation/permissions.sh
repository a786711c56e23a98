# deployer: declares the topology
rabbitmqctl set_permissions -p / lilyq-deployer \
    '^("quoted"(\.(dlx|retry)\.v2)?|- x(\.(dlx|retry)\.v2)?|1\. list(\.(dlq\.v2|retry\.v2\.1000ms))?|a"b\\n<c>&lt;&amp;#35;\|\{x\}`y`\\(\.(dlq\.v2|retry\.v2\.1000ms))?|end(\.(dlq\.v2|retry\.v2\.1000ms))?|style: "x" classDef: #y; end %%\{init\}%% \\G(\.(dlx|retry)\.v2)?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^("quoted"(\.dlx\.v2)?|- x(\.dlx\.v2)?|1\. list(\.(dlq\.v2|retry\.v2\.1000ms))?|a"b\\n<c>&lt;&amp;#35;\|\{x\}`y`\\(\.(dlq\.v2|retry\.v2\.1000ms))?|end(\.(dlq\.v2|retry\.v2\.1000ms))?|style: "x" classDef: #y; end %%\{init\}%% \\G(\.dlx\.v2)?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^("quoted"(\.(dlx|retry)\.v2)?|- x(\.(dlx|retry)\.v2)?|1\. list(\.retry\.v2\.1000ms)?|a"b\\n<c>&lt;&amp;#35;\|\{x\}`y`\\(\.retry\.v2\.1000ms)?|end(\.retry\.v2\.1000ms)?|style: "x" classDef: #y; end %%\{init\}%% \\G(\.(dlx|retry)\.v2)?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z'

# publisher: publishes to the main exchanges
rabbitmqctl set_permissions -p / lilyq-publisher \
    '^\z' \
    '^("quoted"|- x|style: "x" classDef: #y; end %%\{init\}%% \\G)\z' \
    '^\z'

# consumer: declares the topology, consumes, republishes what failed
rabbitmqctl set_permissions -p / lilyq-consumer \
    '^("quoted"(\.(dlx|retry)\.v2)?|- x(\.(dlx|retry)\.v2)?|1\. list(\.(dlq\.v2|retry\.v2\.1000ms))?|a"b\\n<c>&lt;&amp;#35;\|\{x\}`y`\\(\.(dlq\.v2|retry\.v2\.1000ms))?|end(\.(dlq\.v2|retry\.v2\.1000ms))?|style: "x" classDef: #y; end %%\{init\}%% \\G(\.(dlx|retry)\.v2)?)\z' \
    '^("quoted"(\.(dlx|retry)\.v2)?|- x(\.(dlx|retry)\.v2)?|1\. list(\.(dlq\.v2|retry\.v2\.1000ms))?|a"b\\n<c>&lt;&amp;#35;\|\{x\}`y`\\(\.(dlq\.v2|retry\.v2\.1000ms))?|end(\.(dlq\.v2|retry\.v2\.1000ms))?|style: "x" classDef: #y; end %%\{init\}%% \\G(\.(dlx|retry)\.v2)?)\z' \
    '^("quoted"(\.(dlx|retry)\.v2)?|- x(\.(dlx|retry)\.v2)?|1\. list(\.retry\.v2\.1000ms)?|a"b\\n<c>&lt;&amp;#35;\|\{x\}`y`\\(\.retry\.v2\.1000ms)?|end(\.retry\.v2\.1000ms)?|style: "x" classDef: #y; end %%\{init\}%% \\G(\.(dlx|retry)\.v2)?)\z'

# operator: reads and replays dead letters
rabbitmqctl set_permissions -p / lilyq-operator \
    '^(lilyq\.lock\.(1\. list\.dlq\.v2|a"b\\n<c>&lt;&amp;#35;\|\{x\}`y`\\\.dlq\.v2|end\.dlq\.v2))\z|^(lilyq\.replay\.(9cb47496c92bd87f|361e48d0308f20e3|19226fb030543c1d|af4ff2d9fcd63f95|ce1fc6943c4d9cee|ffb7c4cf251c9cd3))\z' \
    '^("quoted"(\.(dlx|retry)\.v2)?|- x(\.(dlx|retry)\.v2)?|1\. list(\.(dlq\.v2|retry\.v2\.1000ms))?|a"b\\n<c>&lt;&amp;#35;\|\{x\}`y`\\(\.(dlq\.v2|retry\.v2\.1000ms))?|end(\.(dlq\.v2|retry\.v2\.1000ms))?|style: "x" classDef: #y; end %%\{init\}%% \\G(\.(dlx|retry)\.v2)?)\z|^(lilyq\.replay\.(9cb47496c92bd87f|361e48d0308f20e3|19226fb030543c1d|af4ff2d9fcd63f95|ce1fc6943c4d9cee|ffb7c4cf251c9cd3))\z' \
    '^(1\. list\.dlq\.v2|a"b\\n<c>&lt;&amp;#35;\|\{x\}`y`\\\.dlq\.v2|end\.dlq\.v2)\z|^(lilyq\.replay\.(9cb47496c92bd87f|361e48d0308f20e3|19226fb030543c1d|af4ff2d9fcd63f95|ce1fc6943c4d9cee|ffb7c4cf251c9cd3))\z'

# viewer: counts and reads dead letters
rabbitmqctl set_permissions -p / lilyq-viewer \
    '^\z' \
    '^\z' \
    '^(1\. list\.dlq\.v2|a"b\\n<c>&lt;&amp;#35;\|\{x\}`y`\\\.dlq\.v2|end\.dlq\.v2)\z'
