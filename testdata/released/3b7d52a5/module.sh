# A module that was written for version 1 of the ABI. It appends what it gets to a file.
# Usage: sh module.sh first|second FILE
read -r kind length
printf '%s %s\n%s' "$kind" "$length" "$(head -c "$length")" >>"$2"
case $1 in
first) printf 'hello 141\n{"abi":1,"subscribe":["field","text","link","identity","part","data"],"rules":[{"name":"seen","score":0.5,"text":"The module has seen it."}]}' ;;
second) printf 'hello 107\n{"abi":1,"subscribe":["first.shop"],"rules":[{"name":"seen","score":0.5,"text":"The module has seen it."}]}' ;;
esac
sed '/end 0$/q' >>"$2"
printf 'finding 15\n{"rule":"seen"}event 26\n{"topic":"shop","value":7}end 0\n'
cat >/dev/null
